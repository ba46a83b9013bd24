"""The programs of the README and of the pages under docs/ run, and print what they say.

A program begins with its imports or includes. A piece of code without any goes on where the page's
last one in that language ended. Comments at the end of a piece are what it prints last. A program
may open files that an earlier one of its page saves.
"""

import json
import math
import os
import re
import shutil
import subprocess
import sys
import warnings

import pytest
import serve_client
from conftest import CXX, ROOT, load_cases
from manual_programs import DOCS, OTHERS, PAGES, add_files, makers, pieces, programs

import spiraltorch as st

GOLDEN = {c["fn"]: c for c in load_cases() if c["fn"].startswith("README.")}
QUESTIONS = "fox 6\n"  # to programs in C++, on the standard input
LIBRARIES = ["-lutf8proc", "-lz", "-lzstd", "-llzma", "-lexpat", "-lyaml", "-ldl", "-pthread"]


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """To work in, with the files that pages read."""
    add_files(tmp_path)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def with_tier(program):
    """test_clusters.py runs the programs for Spark and Dask, as scripts."""
    marks = [pytest.mark.tier("clusters")] if "import duckdb" in program[0].text else []
    return pytest.param(program, marks=marks)


IN_PROCESS = [p for p in programs("python") if not re.search("pyspark|import dask", p[0].text)]


@pytest.mark.parametrize(
    "program", [with_tier(p) for p in IN_PROCESS], ids=lambda p: f"{p[0].page}:{p[0].line}"
)
def test_a_program_of_a_page(program, folder, capsys):
    for piece in program:
        for library in re.findall(OTHERS, piece.text, flags=re.MULTILINE):
            pytest.importorskip(library, reason=f"{library} is not installed")
    for one in [*makers(program), program]:
        scope = {"__name__": "snippet"}
        for piece in one:
            _, caught = run("\n" * piece.line + piece.text, scope)
            caught = [w for w in caught if "LeafSpec" not in str(w.message)]  # PyTorch's own
            # The machine may have no GPU, and a page loads a checkpoint.
            assert all("gpu" in str(w.message) or "unfinished" in str(w.message) for w in caught)
            piece.check(capsys.readouterr().out)
    for picture in folder.glob("*.svg"):
        assert picture.read_text(encoding="utf-8").startswith("<svg")


COMMANDS = [page for page in PAGES if any(pieces("bash", page))]


@pytest.mark.parametrize("page", COMMANDS, ids=lambda page: page.name)
def test_the_commands_of_a_page(page, folder):
    """In order, in one folder."""
    path = os.pathsep.join([os.path.dirname(sys.executable), os.environ["PATH"]])
    for command in pieces("bash", page):
        if "digit" in command.text:
            pytest.importorskip("sklearn", reason="scikit-learn is not installed")
        done = subprocess.run(
            ["bash", "-ec", command.text],
            capture_output=True,
            text=True,
            check=False,
            env=os.environ | {"PATH": path},
        )
        assert done.returncode == 0, f"{command.page}:{command.line}: {done.stderr}"
        command.check(done.stdout)
        for name in re.findall(r"\S+\.(?:html|svg)", command.text):
            assert (folder / name).stat().st_size > 1000


def test_the_service_of_the_tutorial(folder):
    tutorial = DOCS / "tutorial.md"
    saving = next(p for p in programs("python", [tutorial]) if "animals.safetensors" in p[-1].text)
    run("".join(piece.text for piece in saving))
    text = tutorial.read_text("utf-8")
    target = re.search(r"`http://127\.0\.0\.1:8000(\S+)` returns$", text, re.MULTILINE)[1]
    (promised,) = pieces("json", tutorial)
    with serve_client.command(re.search(r"`spiraltorch serve (\S+)`", text)[1]) as server:
        assert serve_client.get(server, target).json == json.loads(promised.text)
        assert (
            "did you mean 'fox'?" in serve_client.get(server, "/parents", node="fxo").json["error"]
        )


def in_cpp(all_programs):
    """One source with a function for each program; a form feed ends what a piece prints."""
    includes, functions = {"#include <cstdlib>": None, "#include <iostream>": None}, []
    for number, program in enumerate(all_programs):
        code = []
        for piece in program:
            lines = piece.text.splitlines()
            includes |= {line: None for line in lines if line.startswith("#include")}
            code.append(f'#line {piece.line + 1} "{piece.page}"')
            code += ["" if line.startswith("#include") else line for line in lines]
            code.append("std::cout << '\\f';")
        if "int main() {" in code:  # a whole file, whose last function this is
            end = len(code) - 1 - code[::-1].index("}")
            file = [*code[:end], "return 0; }"]
            code = [f"return void(file{number}::main());"]
            functions += [f"namespace file{number} {{", *file, "}"]
        functions += [f"static void program{number}() {{", *code, "}"]
    names = ", ".join(f"program{number}" for number in range(len(all_programs)))
    main = [
        "int main(int, char** arguments) {",
        f"  void (*const all[])() = {{{names}}};",
        "  all[std::atoi(arguments[1])]();",
        "}",
    ]
    return "\n".join([*includes, *functions, *main, ""])


@pytest.mark.skipif(shutil.which(CXX) is None, reason="no C++ compiler on the path")
def test_the_programs_in_cpp(root, folder):
    """All of them in one compilation; they run where the library was built."""
    found = programs("cpp")
    (folder / "pages.cpp").write_text(in_cpp(found), encoding="utf-8")
    library = root / "build" / "dev" / "libspiraltorch.a"
    compiler = [CXX, "-std=c++23", "-Wall", "-Werror", "-Wno-unused", "-DSPIRALTORCH_STATIC"]
    compiler += [f"-I{root / 'include'}", "pages.cpp"]
    if not library.exists():
        subprocess.run([*compiler, "-fsyntax-only"], check=True)
        return
    subprocess.run([*compiler, library, *LIBRARIES, "-o", "pages"], check=True)
    for number, program in enumerate(found):
        where = f"{program[0].page}:{program[0].line}"
        for earlier in makers(program):
            run("".join(piece.text for piece in earlier))
        command = ["./pages", str(number)]
        out = subprocess.run(command, input=QUESTIONS, capture_output=True, text=True, check=False)
        assert out.returncode == 0, f"{where}: {out.stderr}"
        for piece, printed in zip(program, out.stdout.split("\f"), strict=False):
            piece.check(printed)


def run(source, scope=None):
    scope = {"__name__": "snippet"} if scope is None else scope
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        exec(compile(source, "page", "exec"), scope)  # noqa: S102
    return scope, caught


def close(got, expected, tolerance=5e-6):
    flat = [x for row in expected for x in row] if isinstance(expected[0], list) else expected
    assert got == pytest.approx(flat, abs=tolerance)


def session_program(name):
    return (ROOT / "examples" / "session" / f"{name}.py").read_text(encoding="utf-8")


def find(root, marker, page):
    found = [p[0].text for p in programs("python", [root / "docs" / page]) if marker in p[0].text]
    assert len(found) == 1, f"programs of {page} with {marker!r}: {len(found)}"
    return found[0]


def test_hypergrad(root, capsys):
    scope, _ = run(session_program("hypergrad"))
    want = GOLDEN["README.block1"]["expected"]
    assert scope["wave"].shape() == (1, 38)
    close(scope["z"].data(), want["z"])
    close(scope["wave"].data()[:4], [0.465213, 0, -0.092345, 0.382475])
    assert "0.1022" in capsys.readouterr().out


def test_spiral(root, capsys):
    with open(root / "tests" / "golden" / "learning.json", encoding="utf-8") as file:
        want = json.load(file)["readme_block_5"]
    scope, _ = run(session_program("spiral"))
    assert capsys.readouterr().out.splitlines() == want["printed"]
    for name in "canvas", "meaning":  # the outermost point is 4 from the origin
        assert max(math.hypot(*row) for row in scope[name].tolist()) == pytest.approx(math.tanh(2))

    scope, _ = run(session_program("spiral").replace("(topos, encoder)", "(topos, encoder, 1)"))
    for name, rows in (
        ("spiral_tensor", "spiral_rows"),
        ("canvas", "canvas_rows"),
        ("meaning", "meaning_rows"),
    ):
        values = scope[name].tolist()
        for index, row in want[rows].items():
            close(values[int(index)], row, tolerance=2e-5 * max(1.0, max(map(abs, row))))
    assert scope["biome"].total_weight() == pytest.approx(want["biome_weight_after"])


def test_training(capsys):
    """The initial values count as standard ones. Each column has a mean and a deviation of 0.5."""
    st.manual_seed(0)
    layer, standard = st.nn.Linear(2, 2), st.Tensor([[-1.0, 1.0], [1.0, -1.0]])
    errors = 0.5 * (standard @ layer.weight - standard).detach()  # the bias begins at the mean

    st.manual_seed(0)
    scope, _ = run(session_program("training"))
    loss = (errors * errors).mean().item()
    assert capsys.readouterr().out == f"roundtable avg loss {loss:.6f} over 1 batches\n"
    energy = errors.abs().sum().item() / 2  # of the loss's gradient
    assert list(scope["stats"].band_energy) == pytest.approx([energy, 0, 0], abs=2e-6)


def test_hello_session(root, capsys):
    run((root / "examples" / "hello_session.py").read_text(encoding="utf-8"))
    day, line, better = capsys.readouterr().out.splitlines()
    common = [(a * b) ** 0.5 for a, b in ((0.6, 0.05), (0.35, 0.35), (0.05, 0.6))]
    shares = [f"{share / sum(common):.0%}" for share in common]
    assert re.findall(r"\d+%", day) == shares
    assert "3.00" not in line
    assert better == "line fitted with a trimmed loss: 3.00·volts -1.00"  # what the sensor does


def test_rank_selection(root, capsys):
    scope, caught = run(find(root, "plan_topk", "top-k.md"))
    assert not caught
    out = capsys.readouterr().out
    assert "[[3.0, 3.0]] [[1, 2]] 2.0" in out
    assert f"algorithm {scope['plan'].algorithm}" in out


def test_barycenter(root, capsys):
    scope, _ = run(session_program("barycenter"))
    bary = scope["bary"]
    want = GOLDEN["README.block2"]["expected"]
    assert bary.objective == pytest.approx(want["objective"], abs=2e-6)
    close(scope["hyper"].gradient(), want["gradient"])
    close(bary.density.data(), want["density"])
    objectives = [s.objective for s in bary.intermediates()]
    close(objectives, [0.224573, 0.224218, 0.223964, 0.223811, 0.223760])
    assert bary.kl_energy == pytest.approx(0.292258, abs=5e-6)
    assert bary.entropy == pytest.approx(0.684980, abs=5e-6)
    assert bary.effective_weight == pytest.approx(2.1, abs=1e-12)
    assert "0.2237" in capsys.readouterr().out


def test_trace(root, capsys):
    scope, _ = run(session_program("trace"))
    r = scope["resonance"]
    want = GOLDEN["README.block4"]["expected"]
    close(r.homotopy_flow().data(), want["homotopy_flow"])
    close(r.functor_linearisation().data(), want["functor_linearisation"])
    close(r.recursive_objective().data(), want["recursive_objective"])
    close(r.infinity_projection().data(), want["infinity_projection"])
    close(r.infinity_energy().data(), want["infinity_energy"])
    assert "0.405" in capsys.readouterr().out


@pytest.mark.parametrize("name", ["hypergrad", "barycenter", "training", "trace", "spiral"])
def test_a_session_program_prints_what_the_guide_shows(name, capsys):
    page = (DOCS / "session.md").read_text(encoding="utf-8")
    cell = re.search(rf"examples/session/{name}\.py\) \|.*\| `(.+)` \|$", page, re.MULTILINE)[1]
    st.manual_seed(0)
    run(session_program(name))
    shown, printed = (
        [float(number) for number in re.findall(r"-?\d+\.?\d*", text)]
        for text in (cell, capsys.readouterr().out)
    )
    close(printed[: len(shown)] if cell.endswith("…") else printed, shown)
