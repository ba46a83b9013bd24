"""Rules for the WGSL sources that no result on a software adapter would reveal."""

import re
from pathlib import Path

import pytest

INDEX = r"\[(?:[^\[\]]|\[(?:[^\[\]]|\[[^\[\]]*\])*\])*\]"
COMPONENT = rf"(?:{INDEX}|\.[xyzwrgba])"
ASSIGNMENT = r"\s*(?:(?:[-+*/%&|^]|<<|>>)?=(?!=)|\+\+|--)"
VECTOR = r"(?:vec[234]|Pair)\b"


def shared_vectors(source: str) -> set[str]:
    """Returns patterns for the vectors in workgroup or storage memory, also inside structs."""
    members = {
        name: re.findall(rf"(\w+): {VECTOR}", body)
        for name, body in re.findall(r"struct (\w+) \{(.*?)\}", source, re.DOTALL)
    }
    found = set()
    for name, kind in re.findall(r"var<(?:workgroup|storage)[^>]*> (\w+): ([^;]*);", source):
        element = rf"\b{name}" + INDEX * kind.count("array<")
        innermost = kind.replace("array<", "")
        if re.match(VECTOR, innermost):
            found.add(element)
        for member in members.get(re.split(r"\W", innermost)[0], []):
            found.add(rf"{element}\.{member}")
    return found


def component_writes(source: str, vectors: set[str]) -> list[str]:
    return [match for v in vectors for match in re.findall(v + COMPONENT + ASSIGNMENT, source)]


@pytest.mark.parametrize(
    ("statement", "is_refused"),
    [
        ("slice[first + at[1]][row % 4u] = x;", True),
        ("slice[0].y += x;", True),
        ("points[i].sum.x = x;", True),
        ("slice[first] = v;", False),
        ("points[i].sum = v;", False),
        ("if (slice[0].x == x) { words[i] = slice[1][2]; }", False),
    ],
)
def test_a_write_of_a_component_is_recognised(statement: str, is_refused: bool) -> None:
    vectors = shared_vectors("""
        struct Point { sum: Pair, scale: f32 }
        var<workgroup> slice: array<vec4<f32>, 64>;
        var<workgroup> points: array<Point, 8>;
        var<storage, read_write> words: array<f32>;""")
    assert bool(component_writes(statement, vectors)) == is_refused


def test_no_shader_writes_one_component_of_a_shared_vector(root: Path) -> None:
    """WGSL lets such a write access the whole vector, so threads race for its other components."""
    sources = {
        path.name: re.sub("//.*", "", path.read_text(encoding="utf-8"))
        for path in (root / "src" / "backend" / "gpu" / "wgsl").glob("*.wgsl")
    }
    vectors = set().union(*map(shared_vectors, sources.values()))  # a shader has several files
    assert any("slice_a" in vector for vector in vectors)
    writes = {name: component_writes(source, vectors) for name, source in sources.items()}
    assert {name: found for name, found in writes.items() if found} == {}
