"""The C++ page shows parts of programs that the tests run.

They are marked c++. Programs that are whole on their page are marked cpp; test_snippets.py runs
them.
"""

import re
import textwrap

import pytest


def blocks(root):
    text = (root / "docs" / "cpp.md").read_text(encoding="utf-8")
    return re.findall(r"```c\+\+\n(.*?)```", text, flags=re.DOTALL)


def plain(lines):
    return textwrap.dedent("\n".join(lines)).rstrip()


def shows(program, block):
    """Whether the block is a run of whole lines of the program, whatever their common indent."""
    wanted = block.splitlines()
    lines = program.splitlines()
    return any(
        plain(lines[at : at + len(wanted)]) == plain(wanted)
        for at in range(len(lines) - len(wanted) + 1)
    )


def test_a_block_is_found_by_whole_lines():
    program = "int main() {\n  int x = 1;\n  return x;\n}\n"
    assert shows(program, "int x = 1;\nreturn x;\n")
    assert shows(program, "int main() {\n  int x = 1;\n")
    assert not shows(program, "int x = 1;\n  return x;\n")
    assert not shows(program, "int x = 1;\nreturn 0;\n")
    assert not shows(program, "return x\n")


def test_every_block_of_the_page_is_in_a_program_that_runs(root):
    sources = {path.stem: path for path in (root / "examples" / "cpp").rglob("*.cpp")}
    programs = {name: path.read_text(encoding="utf-8") for name, path in sources.items()}
    found = blocks(root)
    assert len(found) >= 8
    for block in found:
        if not any(shows(program, block) for program in programs.values()):
            pytest.fail(f"no program in examples/cpp has these lines of docs/cpp.md:\n{block}")


def test_the_programs_say_what_they_print(root):
    listed = (root / "tests" / "programs" / "CMakeLists.txt").read_text(encoding="utf-8")
    for path in (root / "examples" / "cpp").glob("*.cpp"):
        if "// Expected output:" in path.read_text(encoding="utf-8"):
            assert re.search(rf"\b{path.stem}\b", listed), f"{path.name} is in no test"
