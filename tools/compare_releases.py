#!/usr/bin/env python3
"""Compares the time, memory and scores of this build with those of the last release.

    tools/compare_releases.py OLD NEW --programs CHECKOUT [--only WORD ...] [--report FILE]

OLD and NEW are wheels, or folders that contain the package. CHECKOUT is that of the last release,
whose benchmarks at small sizes, examples and README run with both, in turns and on one thread. A
program that CHECKOUT lacks is taken from this checkout, so it may use only the last release's API.
A program that needs a step of "Upgrading" is listed in UPGRADED, and NEW runs this checkout's.
The Python that runs this needs PyTorch, geoopt, pandas, openpyxl, ONNX Runtime and scikit-learn.
`tools/long_checks.sh released` provides all of that.

The figures are each program's CPU time and peak memory, and the times and scores that it prints.
Each counts as the best of its rounds, and a program with a worse figure gets further rounds. The
report lists what is over 1.3 times slower or larger, or scores clearly worse. It is for a person to
judge, so the exit status is 1 only if a program fails or prints other figures.
"""

import argparse
import collections
import compileall
import dataclasses
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
import zipfile
from collections.abc import Iterator, Sequence
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]
LARGEST_RATIO = 1.3
ROUNDS, FURTHER_ROUNDS = 2, 2
NUMBER = r"(-?\d+(?:\.\d+)?)"
END_OF_NAME = r"\s+\d+\.\d|\s{2,}\d+\s|\| \d|[:±]"  # where a line's measured numbers begin


class Kind(NamedTuple):
    """A kind of measurement. It has regressed if it is worse by more than both tolerances."""

    name: str
    is_lower_better: bool
    factor: float
    difference: float = 0.0

    def is_worse(self, old: float, new: float) -> bool:
        low, high = (old, new) if self.is_lower_better else (new, old)
        return high > low * self.factor and high - low > self.difference


TIME = Kind("time", True, LARGEST_RATIO)
MEMORY = Kind("memory", True, LARGEST_RATIO)
SCORE = Kind("score", False, 1.0, 0.02)
PERCENT = Kind("score", False, 1.0, 2.0)
LOSS = Kind("loss", True, 1.03)
WHOLE_MICROSECONDS = Kind("time", True, LARGEST_RATIO, 2)
PROCESS_TIME = Kind("time", True, LARGEST_RATIO, 0.05)  # start-up time varies by 0.05 s


@dataclasses.dataclass(frozen=True)
class Program:
    """A command, and patterns whose groups capture its measurements. `#` matches a number."""

    command: str
    figures: dict[str, Kind] = dataclasses.field(default_factory=dict)
    has_fixed_work: bool = True  # False if it repeats its calls for a set time
    hidden: Sequence[str] = ()  # other libraries that it would also time if it could import them


def benchmark(command: str, figures: dict[str, Kind], hidden: Sequence[str] = ()) -> Program:
    return Program(f"bench/{command}", figures, has_fixed_work=False, hidden=hidden)


PROGRAMS = [
    benchmark("bench_operations.py --rounds 2", {r"(?<= )(\d+) +\d+\.\d\d\b": WHOLE_MICROSECONDS}),
    benchmark(
        "bench_rank.py --threads 1 --rows 1 6 7 --kinds topk",
        {r"auto +# ms": TIME},
        hidden=("torch", "faiss", "onnx", "onnxruntime", "jax"),
    ),
    benchmark("bench_layers.py 1", {r"spiraltorch +# us": TIME}, hidden=("torch",)),
    benchmark("bench_optim.py 1", {r"spiraltorch +# ms": TIME}, hidden=("torch",)),
    benchmark("bench_jobs.py --rounds 3", {": # times": TIME}),
    benchmark(
        "bench_data.py", {r"^spiraltorch(?: +| map in Python +)# ms": TIME}, hidden=("torch",)
    ),
    benchmark(
        "bench_tapes.py --rehearse",
        {r"# times": TIME, r"accuracies.*tapes #": SCORE, r"losses.*tapes #": LOSS},
    ),
    benchmark("bench_further_training.py", {r"\| #, #": LOSS}),
    benchmark("bench_many_tensors.py parameters", {": # ms": TIME}),
    benchmark("bench_many_tensors.py memory", {": # MB": MEMORY}),
    benchmark("bench_read.py formats --nodes 100000 --runs 1", {"read #": TIME}),
    benchmark(
        "bench_fit.py data/wordnet_mammals.tsv --threads 1 --runs 1",
        {r"\| # \(": TIME, "/ #": SCORE},
    ),
    benchmark("bench_construction.py fit data/wordnet_mammals.tsv", {"MAP #": SCORE}),
    benchmark("bench_torch_price.py time --rounds 3", {r"\| # \|$": TIME}),
    benchmark("bench_torch_inference.py --rounds 30", {r"\| # \| # \| \de": TIME}),
    benchmark("bench_torch_onnx.py --rounds 50 --only narrow blocks", {r"\| # \| \de": TIME}),
    Program("examples/hello_session.py"),
    Program("examples/breeds.py", {r"rows each +#": SCORE, "new species +#": SCORE}),
    Program("examples/counterfactual.py", {"mean change #": LOSS}),
    Program("examples/digits.py 3", {"dimensions: # %": PERCENT}),
    Program("examples/entailment_cones.py", {"test F1 #": SCORE}),
    Program("examples/graph_network.py", {"nodes: accuracy #": SCORE}),
    Program("examples/knowledge_graph.py", {"^MRR #, hits@10 #": SCORE}),
    Program("examples/language_model.py", {"projector: loss #": LOSS}),
    Program("examples/mammals_links.py", {"ball.*reciprocal rank #": SCORE}),
    Program("examples/why_digit.py"),
    Program("examples/wrong_targets.py 1"),
    Program("-m spiraltorch view data/wordnet_mammals.tsv -o mammals.html"),
    Program("-m spiraltorch diff examples/shop.csv examples/shop_v2.csv"),
    Program(
        "-m spiraltorch train examples/products.csv --text name --label segment,family,class "
        "-o products.safetensors"
    ),
]

# The programs that need an upgrade step since the last release. Both versions do the same work.
UPGRADED = ("bench_jobs.py", "bench_torch_inference.py")

# A measurement's key is its output line without the varying numbers, and its position in the line.
Figures = dict[tuple[str, Kind], float]


class Build(NamedTuple):
    """A package, and the folder in which its programs run."""

    package: pathlib.Path
    folder: pathlib.Path


def link_programs(checkout: pathlib.Path, folder: pathlib.Path, ours: Sequence[str]) -> None:
    """Links the release's programs and data into the folder, or else ours.

    For the names in `ours`, this checkout takes precedence.

    Python follows a script's link, so each program imports the modules of its own checkout.
    The links to benchmarks lie side by side, because releases sort them into different folders.
    """
    for part in ("bench", "data", "examples"):
        (folder / part).mkdir(parents=True)
        pattern = "**/*.py" if part == "bench" else "*"
        paths = {p.name: p for root in (ROOT, checkout) for p in (root / part).glob(pattern)}
        paths |= {p.name: p for p in (ROOT / part).glob(pattern) if p.name in ours}
        for name, path in paths.items():
            (folder / part / name).symlink_to(path)


def readme_programs(checkout: pathlib.Path, builds: Sequence[Build]) -> Iterator[Program]:
    """Writes the README's programs in Python into each build's folder. A block that does not begin
    with an import continues the one before it."""
    text = (checkout / "README.md").read_text(encoding="utf-8")
    sources: list[str] = []
    for block in re.findall(r"^```python\n(.*?)^```", text, re.DOTALL | re.MULTILINE):
        continues = sources and not block.startswith(("import ", "from "))
        sources.append(sources.pop() + block if continues else block)
    for i, source in enumerate(sources):
        for build in builds:
            (build.folder / f"readme_{i + 1}.py").write_text(source, encoding="utf-8")
        yield Program(f"readme_{i + 1}.py")


def printed_figures(program: Program, output: str) -> Figures:
    found: Figures = {}
    counts: collections.Counter[str] = collections.Counter()
    for pattern, kind in program.figures.items():
        for line in output.splitlines():
            for match in re.finditer(pattern.replace("#", NUMBER), line):
                name = re.split(END_OF_NAME, line.strip("| "))[0].strip("| ")
                for value in match.groups():
                    counts[name] += 1
                    found[f"{' '.join(name.split())} ({counts[name]})", kind] = float(value)
    return found


def run(program: Program, package: pathlib.Path, folder: pathlib.Path) -> Figures:
    """Returns the program's measurements. Raises RuntimeError if it fails or prints none."""
    threads = dict.fromkeys(("SPIRALTORCH", "OMP", "OPENBLAS", "MKL"), "1")
    environment = os.environ | {f"{name}_NUM_THREADS": one for name, one in threads.items()}
    with (
        tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as log,
        tempfile.TemporaryDirectory() as stubs,
    ):
        for name in program.hidden:
            pathlib.Path(stubs, f"{name}.py").write_text("raise ImportError", encoding="utf-8")
        process = subprocess.Popen(
            [sys.executable, *program.command.split()],
            cwd=folder,
            env=environment | {"PYTHONPATH": f"{package}{os.pathsep}{stubs}"},
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=subprocess.STDOUT,
        )
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        log.seek(0)
        output = log.read()

    figures = printed_figures(program, output)
    if process.returncode != 0 or (program.figures and not figures):
        raise RuntimeError(f"it fails with {package.name}, or prints no figure: {output[-300:]!r}")
    figures["peak MB", MEMORY] = usage.ru_maxrss / 1024
    if program.has_fixed_work:
        figures["CPU seconds", PROCESS_TIME] = usage.ru_utime + usage.ru_stime
    return figures


def compared(program: Program, builds: Sequence[Build]) -> list[Figures]:
    """Returns the best measurements of the old and of the new package."""
    best: list[Figures] = [{}, {}]
    for done in range(ROUNDS + FURTHER_ROUNDS):
        if done >= ROUNDS and not worse(*best):
            break
        for own, (package, folder) in zip(best, builds, strict=True):
            for key, value in run(program, package, folder).items():
                own[key] = (min if key[1].is_lower_better else max)(value, own.get(key, value))
    if unpaired := best[0].keys() ^ best[1].keys():
        raise RuntimeError(f"only one release prints {min(unpaired)[0]!r}")
    return best


def worse(old: Figures, new: Figures) -> list[tuple[str, Kind]]:
    return [key for key in old if key in new and key[1].is_worse(old[key], new[key])]


def typical_ratio(old: Figures, new: Figures, name: str) -> str:
    """Returns the median of new ÷ old."""
    ratios = [new[key] / old[key] for key in old if old[key] and new[key] and key[1].name == name]
    return f"{statistics.median(ratios):.2f}" if ratios else ""


def unpacked(package: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    if package.is_dir():
        return package.resolve()
    with zipfile.ZipFile(package) as wheel:
        wheel.extractall(folder)
    # pip compiles the package too. Otherwise, short programs could time the compilation.
    compileall.compile_dir(folder, quiet=1)
    return folder


def report(programs: Sequence[Program], builds: Sequence[Build]) -> tuple[str, bool]:
    """The report in Markdown, and whether all programs ran."""
    summary, findings, failures, start = [], [], [], time.monotonic()
    for program in programs:
        try:
            old, new = compared(program, builds)
        except RuntimeError as error:
            failures.append(f"- `{program.command}`: {error}")
            continue
        ratios = " | ".join(typical_ratio(old, new, name) for name in ("time", "memory"))
        summary.append(f"| `{program.command}` | {len(old)} | {ratios} |")
        print(summary[-1], file=sys.stderr, flush=True)
        findings += [
            f"| `{program.command}` | {key[0]} | {key[1].name} | {old[key]:.4g} | {new[key]:.4g} |"
            for key in worse(old, new)
        ]

    lines = ["# This build beside the last release", "", "## What is worse", ""]
    if findings:
        lines += [
            "| program | figure | kind | last release | this build |",
            "|---|---|---|--:|--:|",
        ]
    lines += [*(findings or ["Nothing."]), ""]
    if failures:
        lines += ["## What did not run", "", *failures, ""]
    lines += ["## All programs", "", "The medians of this build ÷ the last release.", ""]
    lines += ["| program | figures | time | memory |", "|---|--:|--:|--:|", *summary, ""]
    lines += [f"The comparison took {time.monotonic() - start:.0f} s."]
    return "\n".join(lines) + "\n", not failures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("old", type=pathlib.Path)
    parser.add_argument("new", type=pathlib.Path)
    parser.add_argument("--programs", type=pathlib.Path, required=True, metavar="CHECKOUT")
    parser.add_argument("--only", nargs="+", default=[""], help="the programs with such a word")
    parser.add_argument("--report", type=pathlib.Path, help="a file for the report")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as name:
        folder, checkout = pathlib.Path(name), options.programs.resolve()
        old = Build(unpacked(options.old, folder / "old"), folder / "old_programs")
        new = Build(unpacked(options.new, folder / "new"), folder / "new_programs")
        link_programs(checkout, old.folder, ours=())
        link_programs(checkout, new.folder, ours=UPGRADED)
        programs = [*readme_programs(checkout, [old, new]), *PROGRAMS]
        chosen = [one for one in programs if any(word in one.command for word in options.only)]
        if not chosen:
            parser.error(f"no program has one of the words {options.only}")
        text, has_run = report(chosen, [old, new])

    print(text, end="")
    if options.report:
        options.report.write_text(text, encoding="utf-8")
    return 0 if has_run else 1


if __name__ == "__main__":
    sys.exit(main())
