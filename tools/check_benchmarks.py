#!/usr/bin/env python3
"""Starts every Python program of bench/, to find those that a change has broken.

    tools/check_benchmarks.py [--seconds 10] [NAME...]

A program gets tiny inputs if it takes any. It passes if it succeeds, or is still running after the
time. One that needs a GPU, further programs or other data only parses its arguments. One that
needs a library which is not installed is listed as skipped.
"""

import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[1]
MAMMALS = "data/wordnet_mammals.tsv"

ONLY_HELP = """ball_gpu gpu rank embedding_tables default_step dimensions graph graph_nodes
    raw_tables torch_baselines torch_heads torch_scores classify compression networks
    prepare_data published search semantic semantic_scale serve text accuracy_torch_resnet
    torch_conversion"""
ONLY_IMPORTED = ("train_device",)  # it needs a GPU, and has no --help
REHEARSED = "generation gpu_training tapes torch_cuda torch_modes torch_nn"
ARGUMENTS = {
    **dict.fromkeys(ONLY_HELP.split(), "--help"),
    **dict.fromkeys(REHEARSED.split(), "--rehearse"),
    "accuracy_torch_half": "--epochs 1 --rows 20",
    "construction": f"fit {MAMMALS}",
    "extend": f"{MAMMALS} --held 10 --runs 1",
    "few_shot": "products",
    "fit": f"{MAMMALS} --threads 1 --runs 1",
    "footprint": sys.prefix,
    "frames": "tables --nodes 1000",
    "generation": "speed --random --rehearse",
    "hierarchy": "--nodes 1000",
    "many_parents": MAMMALS,
    "many_tensors": "parameters",
    "missing_parents": f"{MAMMALS} --seeds 1",
    "queries": "--nodes 1000",
    "read": "formats --nodes 1000 --runs 1",
    "shards": "--nodes 1000 --ranks 0",
    "table_exchange": "--rows 1000 --steps 2",
    "torch_attention": "steps losses --device cpu --width 4 --length 4 --steps 2",
    "update": "mixed --seeds 1",
}


def programs() -> dict[str, pathlib.Path]:
    """Returns the programs by their names, which lack the prefix `bench_`."""
    paths = sorted((ROOT / "bench").rglob("*.py"))
    return {p.stem.removeprefix("bench_"): p for p in paths if "__main__" in p.read_text("utf-8")}


def arguments_of(name: str, path: pathlib.Path) -> list[str]:
    """Returns the interpreter's arguments for a program."""
    if name in ONLY_IMPORTED:
        return ["-c", f"import runpy; runpy.run_path({str(path)!r})"]
    return [str(path), *ARGUMENTS.get(name, "").split()]


def failure_of(arguments: list[str], seconds: float) -> str | None:
    """Returns the output of a program that fails within the time."""
    with tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as log:
        process = subprocess.Popen(
            [sys.executable, *arguments],
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
        try:
            has_failed = process.wait(seconds) != 0
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)  # it may have started further processes
            process.wait()
            has_failed = False
        log.seek(0)
        return log.read() if has_failed else None


def missing_library(output: str) -> str | None:
    """Returns the module that was not found, unless it is a file of this repository."""
    match = re.search(r"^ModuleNotFoundError: No module named '(\w+)", output, re.MULTILINE)
    if match is None or match[1] == "spiraltorch":
        return None
    folders = "bench", "examples", "tests", "tools"
    is_ours = any(any((ROOT / folder).rglob(f"{match[1]}.py")) for folder in folders)
    return None if is_ours else match[1]


def main() -> int:
    found = programs()
    parser = argparse.ArgumentParser(description="Starts every Python program of bench/.")
    parser.add_argument("names", nargs="*", metavar="NAME", help="such as torch_price; default all")
    parser.add_argument("--seconds", type=float, default=10)
    options = parser.parse_args()
    if unknown := {*options.names, *ARGUMENTS} - found.keys():
        parser.error(f"bench/ has no program for {sorted(unknown)}")

    has_failed = False
    for name in options.names or found:
        output = failure_of(arguments_of(name, found[name]), options.seconds)
        if output is None:
            print(f"{name}: passed", flush=True)
        elif library := missing_library(output):
            print(f"{name}: skipped, because {library} is not installed", flush=True)
        else:
            print(f"{name}: FAILED\n{output[-1000:]}", flush=True)
            has_failed = True
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
