"""Each figure of the benchmarks has a whole command, and the program accepts its arguments."""

import json
import pathlib
import re
import subprocess
import sys

import pytest
from conftest import ROOT

PAGES = sorted((ROOT / "docs" / "benchmarks").glob("*.md"))
LAUNCHER = "mpirun -np 2 "
STARTS = ("python ", LAUNCHER, "spiraltorch embed ", "spiraltorch wordnet ", "build/release/bench/")


def code_spans(text: str) -> list[str]:
    """The texts in backticks, apart from the titles of links. `a && b` counts as two."""
    spans = re.findall(r"`([^`]+)`", re.sub(r"\[`[^`]+`\]", "", text))
    return [part for span in spans for part in " ".join(span.split()).split(" && ")]


def commands_in(text: str) -> list[str]:
    return [span for span in code_spans(text) if span.startswith(STARTS)]


COMMANDS = sorted({command for page in PAGES for command in commands_in(page.read_text("utf-8"))})
PYTHON_COMMANDS = [command for command in COMMANDS if command.startswith(("python ", LAUNCHER))]


def words_of(command: str) -> list[str]:
    """The path of a Python program, and its arguments."""
    return command.removeprefix(LAUNCHER).split()[1:]


def source_of(command: str) -> str:
    return pathlib.Path(ROOT, words_of(command)[0]).read_text("utf-8")


def parser_errors(commands: list[str]) -> dict[str, str]:
    """The messages of the programs that refuse their arguments."""
    helper = ROOT / "tests" / "python" / "support" / "parse_commands.py"
    calls = [" ".join(words_of(command)) for command in commands]
    printed = subprocess.check_output([sys.executable, "-B", helper, *calls], cwd=ROOT)
    return {call: error for call, error in json.loads(printed).items() if error}


def fits_usage(command: str) -> bool:
    """Whether the number of arguments fits the docstring's `program.py NEEDED [optional...]`."""
    program, *arguments = words_of(command)
    usage = re.search(rf"{re.escape(program)}((?: [A-Z_]+)*)( \[.*\])?", source_of(command))
    needed, optional = (usage[1].split(), usage[2] or "") if usage else ([], "")
    is_unlimited = "..." in optional
    further = len(arguments) - len(needed)
    return further >= 0 and (is_unlimited or further <= optional.count("["))


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_each_section_with_figures_has_a_command(page: pathlib.Path) -> None:
    sections = re.split(r"^#+ ", page.read_text("utf-8"), flags=re.MULTILINE)
    measured = [text for text in sections if re.search(r"--:\||\*(Version|Xeon|EPYC)", text)]
    assert [text.splitlines()[0] for text in measured if not commands_in(text)] == []


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_programs_are_named_only_in_whole_commands(page: pathlib.Path) -> None:
    named = [
        span for span in code_spans(page.read_text("utf-8")) if re.search(r"\.py\b|bench_", span)
    ]
    assert [span for span in named if not span.startswith(STARTS)] == []


def test_parsers_accept_the_arguments() -> None:
    assert parser_errors([c for c in PYTHON_COMMANDS if "parse_args(" in source_of(c)]) == {}


def test_programs_without_a_parser_get_the_arguments_of_their_usage() -> None:
    plain = [c for c in PYTHON_COMMANDS if "parse_args(" not in source_of(c)]
    assert [command for command in plain if not fits_usage(command)] == []


def test_programs_have_the_named_parts() -> None:
    """Many parsers take any word as a part, and the program looks it up later."""
    for command in PYTHON_COMMANDS:
        positional = " ".join(words_of(command)[1:]).partition("--")[0].split()
        parts = {word for word in positional if word.isalpha() and word.islower()}
        known = {"build", *re.findall(r"\w+", source_of(command))}  # `build` is a folder
        assert parts <= known, command


def test_programs_for_several_ranks_have_their_launcher() -> None:
    for command in PYTHON_COMMANDS:
        assert command.startswith(LAUNCHER) == (LAUNCHER in source_of(command)), command


def test_the_command_line_accepts_the_arguments() -> None:
    for command in (c for c in COMMANDS if c.startswith("spiraltorch ")):
        name, *arguments = command.split()[1:]
        described = subprocess.check_output([sys.executable, "-m", "spiraltorch", name, "--help"])
        options = {word for word in arguments if word.startswith("-")}
        assert options <= set(re.findall(r"-[\w-]+", described.decode())), command


def test_compiled_programs_exist() -> None:
    names = re.findall(r"build/release/bench/(\w+)", " ".join(COMMANDS))
    targets = re.findall(
        r"add_executable\((\w+)", (ROOT / "bench/CMakeLists.txt").read_text("utf-8")
    )
    assert names
    assert set(names) <= set(targets)


def test_wrong_commands_are_found() -> None:
    wrong = [
        "python bench/taxonomy/bench_construction.py grow",
        "python bench/taxonomy/bench_few_shot.py shots",
        "python bench/pytorch/bench_torch_scores.py",
        "python bench/gpu/bench_torch_modes.py --modes fast",
    ]
    assert ["error:" in message for message in parser_errors(wrong).values()] == [True] * len(wrong)
    assert not fits_usage("python bench/native/bench_footprint.py")
    assert not fits_usage("python bench/bench_layers.py 1 2")
