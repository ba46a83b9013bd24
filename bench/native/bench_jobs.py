"""Times whole jobs beside PyTorch, geoopt, NumPy or pandas.

    python bench/native/bench_jobs.py [NAME ...] [--scale 10] [--rounds 9] [--memory]

Both sides start from equal weights, and their first results must agree. A ratio is our CPU time
divided by the peer's on one thread, as the median of alternating rounds. `--scale` multiplies the
rows or the steps of each job. `--memory` compares what a job adds to the peak of a process instead,
on Linux. A job whose peer is not installed is skipped.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import math
import os
import pathlib
import statistics
import sys
import warnings

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from job_parts import Job, adam
from timing import interleaved_times

os.environ.update(
    {f"{name}_NUM_THREADS": "1" for name in ("OMP", "MKL", "OPENBLAS", "SPIRALTORCH")}
)

import jobs_by_hand
import jobs_of_layers
import jobs_without_training
import torch

JOBS = {
    job.__name__: job
    for module in (jobs_of_layers, jobs_by_hand, jobs_without_training)
    for job in module.JOBS
}


def compare_times(job: Job, scale: int, rounds: int) -> float:
    """Prints and returns the ratio of the times. Exits if the results differ."""
    native, peer = job(True, scale), job(False, scale)
    found, expected = native(), peer()
    if not math.isclose(found, expected, rel_tol=2e-3):
        sys.exit(f"{job.__name__}: the result is {found}, and the peer's is {expected}")

    ours, theirs = interleaved_times([native, peer], rounds)
    ratio = statistics.median(a / b for a, b in zip(ours, theirs, strict=True))
    a, b = (1e3 * statistics.median(times) for times in (ours, theirs))
    print(f"{job.__name__}: {ratio:.3f} times ({a:.1f} against {b:.1f} ms)", flush=True)
    return ratio


def kilobytes() -> dict[str, int]:
    lines = pathlib.Path("/proc/self/status").read_text(encoding="utf-8").splitlines()
    fields = [line.split() for line in lines if line.startswith(("Vm", "Rss"))]
    return {name.rstrip(":"): int(size) for name, size, _ in fields}


def added_megabytes(job: Job, ours: bool, scale: int) -> float:
    """Returns what building a job and running it twice adds to a child's peak, without code."""
    read, write = os.pipe()
    if (child := os.fork()) == 0:
        try:
            before, run = kilobytes(), job(ours, scale)
            run()
            run()
            after = kilobytes()
            os.write(write, str(after["VmHWM"] - after["RssFile"] - before["RssAnon"]).encode())
        finally:
            os._exit(0)
    os.close(write)
    os.waitpid(child, 0)
    with os.fdopen(read) as answer:
        return float(answer.read() or "nan") / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(JOBS))
    parser.add_argument("--scale", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--memory", action="store_true")
    options = parser.parse_args()
    if unknown := set(options.names) - JOBS.keys():
        parser.error(f"no job is named {min(unknown)}")
    jobs = [JOBS[name] for name in options.names or JOBS]
    warnings.simplefilter("ignore")

    if options.memory:
        adam(False, [torch.zeros(1, requires_grad=True)])  # its imports are not a job's memory
        for job in jobs:
            a, b = (added_megabytes(job, ours, options.scale) for ours in (True, False))
            print(f"{job.__name__}: {a:.0f} against {b:.0f} MB", flush=True)
        return

    ratios = []
    for job in jobs:
        try:
            ratios.append(compare_times(job, options.scale, options.rounds))
        except ModuleNotFoundError as error:
            print(f"{job.__name__} is skipped: it needs {error.name}")
    if ratios:
        print(f"median {statistics.median(ratios):.2f}, worst {max(ratios):.2f}")


if __name__ == "__main__":
    main()
