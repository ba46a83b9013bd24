"""Tests and benchmarks this machine's GPUs, and writes one Markdown report.

The whole output of each failed part goes into a file beside it, whose name ends in `.log`.

It needs the Python package, installed or as --wheel, and uses no network. Parts are skipped if they
need a GPU, a test program or a package (pytest, torch, scipy, geoopt, sentence-transformers) that
is missing. A failing part does not stop the others, and all end within seventeen minutes. The time
limit of the tests suits 16 cores, so raise --patience on fewer. The exit status is 1 if a part
failed or ran out of time, or if there is no GPU.
"""

import argparse
import collections
import contextlib
import dataclasses
import itertools
import json
import os
import pathlib
import platform
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import zipfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[1]
STAGES = {"devices": 35, "tests": 260, "sanitizer": 150, "benchmarks": 500}  # limits in seconds
GRACE = 3  # seconds in which an interrupted part may print its results
BENCHMARKS = {  # the program with its arguments, and what it needs beside PyTorch on a GPU
    "whole jobs": ("gpu/bench_gpu_training.py", ()),
    "topk": ("gpu/bench_torch_cuda.py topk", ()),
    "layers for PyTorch": ("pytorch/bench_torch_nn.py block distances --device cuda", ()),
    "models for PyTorch beside their twins": ("gpu/bench_torch_cuda.py models", ("cuda",)),
    "compiled and captured models": ("gpu/bench_torch_modes.py steps", ("cuda",)),
    "a trained language model": ("gpu/bench_torch_modes.py text --steps 400", ("cuda",)),
    "graph network": ("native/bench_graph.py speed --device cuda", ("scipy", "cuda")),
    "matmul": ("gpu/bench_torch_cuda.py matmul", ("wgpu",)),
    "transformer": ("gpu/bench_torch_cuda.py transformer", ("cuda",)),
    "generation": (
        "native/bench_generation.py speed --device cuda --random",
        ("transformers", "cuda"),
    ),
    "tapes of tables": ("native/bench_tapes.py tables --device cuda", ("cuda",)),
    "geoopt": ("gpu/bench_torch_cuda.py geoopt", ("geoopt",)),
    "encoder": ("gpu/bench_torch_cuda.py encoder", ("sentence_transformers", "cuda")),
}
# With -v, a failed test is named at once, before a later one can crash or hang.
PYTEST = [sys.executable, "-m", "pytest", "-v", "-rfEs", "--tb=short", "-p", "no:cacheprovider"]
TORCH_TESTS = {  # the files in tests/python/bridges, and the number of processes that share them
    "`test_torch_cuda.py`": (["test_torch_cuda.py", "test_torch_cuda_or_cpu.py"], 14),
    "layers for PyTorch under stress": (
        [
            f"test_torch_cuda_{x}.py"
            for x in ("sums", "graphs", "blocks", "masks", "threads", "heights")
        ],
        6,
    ),
    # Each of these tests needs most of the GPU's memory, so they run one by one.
    "layers for PyTorch on large tensors": (["test_torch_cuda_large.py"], 1),
}
NVIDIA_TESTS = ("test_gpu_nvidia_steps.py", "test_gpu_nvidia_compiler.py")
# The processes already fill the cores.
ONE_THREAD = dict.fromkeys(
    ("OMP_NUM_THREADS", "SPIRALTORCH_NUM_THREADS", "TORCHINDUCTOR_COMPILE_THREADS"), "1"
)
DEVICE_TESTS = ("test_gpu_graphs.py", "test_gpu_geometry.py", "test_gpu_metrics.py")
# Each shard compiles its own kernels, which takes most of the time.
UNIT_SHARDS = {
    "the ball": ["-tc=ball:*"],
    "the hyperboloid": ["-tc=lorentz:*"],
    "top-k": ["-tc=*rank:*"],
    "other operations": ["-tce=ball:*,lorentz:*,*rank:*"],
}
# The cases of gpu_memory_cases.py. Only kernels that use shared memory are checked for races.
BOTH_CHECKS = ("memcheck", "racecheck")
LAYER_CASES = ("layers", "autocast", "wide_layers")
SANITIZER_CASES = {
    **dict.fromkeys((*LAYER_CASES, "steps", "point_sets", "topk", "attention"), BOTH_CHECKS),
    **dict.fromkeys(("dlpack", "ball"), ("memcheck",)),
}
PASSED_TEST = re.compile(r"::.* (PASSED|SKIPPED)\b")
TEST_OUTCOME = re.compile(r"^\S*::.* (PASSED|SKIPPED|FAILED|ERROR)\b", re.MULTILINE)
SUMMARY_LINE = re.compile(r"^(?:SKIPPED|FAILED|ERROR) .*", re.MULTILINE)
PROBE = """
import importlib.metadata as metadata, importlib.util, json, pathlib, spiraltorch as st
found = {one["backend"]: one["name"] for one in st.devices()[::-1] if one["backend"] != "cpu"}
versions = {"spiraltorch": st.__version__}
distributions = metadata.packages_distributions()
for name in "pytest torch geoopt transformers sentence_transformers scipy cupy jax".split():
    if importlib.util.find_spec(name):
        versions[name] = metadata.version(distributions[name][0])
has_torch_gpu = "torch" in versions and __import__("torch").cuda.is_available()
library = next(pathlib.Path(st.__file__).parent.glob("*wgpu_native*"), "")
print(json.dumps([found, versions, has_torch_gpu, str(library)]))
"""
# The example programs use the device "wgpu". To run them on another, only that word is replaced.
SESSION_PROGRAMS = """
import pathlib, sys, spiraltorch as st
for path in sorted(pathlib.Path("examples/session").glob("*.py")):
    with st.SpiralSession(device=sys.argv[1], seed=0):
        exec(path.read_text(encoding="utf-8").replace('"wgpu"', repr(sys.argv[1])), {})
"""


@dataclasses.dataclass
class Part:
    name: str
    command: list[str]
    needs: Sequence[str] = ()
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    shard: str = ""  # such as "3/14"; the shards of a part have the same name
    result: str = "not run"
    seconds: float = 0.0
    output: str = ""
    errors: str = ""

    @property
    def has_failed(self) -> bool:
        return not self.result.startswith(("passed", "skipped"))

    def run(self, deadline: float) -> None:
        start = time.monotonic()
        if deadline <= start:
            self.result = "timed out before it began"
            return
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
            try:
                process = subprocess.Popen(
                    self.command,
                    cwd=ROOT,
                    env=os.environ | self.variables,
                    stdin=subprocess.DEVNULL,
                    stdout=out,
                    stderr=errors,
                    start_new_session=True,
                )
            except OSError as error:
                self.result, self.errors = "failed to start", str(error)
                return
            try:
                status = process.wait(deadline - start)
                self.result = "passed" if status == 0 else f"failed with status {status}"
            except subprocess.TimeoutExpired:
                self.result = "timed out"
                process.send_signal(signal.SIGINT)  # pytest then prints its failures
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(GRACE)
            finally:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.killpg(process.pid, signal.SIGKILL)  # with its children
                process.wait()
            out.seek(0)
            errors.seek(0)
            self.output, self.errors = (f.read().decode(errors="replace") for f in (out, errors))
        self.seconds = time.monotonic() - start


def shards_of(name: str, files: Sequence[str], count: int, needs: Sequence[str]) -> Iterator[Part]:
    """Divides the tests of these files by the option --shard of tests/python/conftest.py."""
    for number in range(1, count + 1):
        shard = f"{number}/{count}"
        yield Part(name, [*PYTEST, f"--shard={shard}", *files], needs, ONE_THREAD, shard)


def joined(shards: list[Part]) -> Part:
    """Returns shards as one part, with the output of the failed ones and a summary of all."""
    if len(shards) == 1:
        return shards[0]

    failed = [part for part in shards if part.has_failed]
    results = collections.Counter(part.result for part in failed)
    result = ", ".join(f"{what} in {n} of {len(shards)} shards" for what, n in results.items())

    outputs = "\n".join(part.output for part in shards)
    counts = collections.Counter(TEST_OUTCOME.findall(outputs))
    lines = [f"Shard {part.shard}: {part.result}\n{part.output}{part.errors}" for part in failed]
    lines += sorted(set(SUMMARY_LINE.findall(outputs)))
    lines += [", ".join(f"{n} {outcome.lower()}" for outcome, n in counts.items())]
    return Part(
        shards[0].name,
        shards[0].command,
        result=result or shards[0].result,
        seconds=max(part.seconds for part in shards),
        output="\n".join(lines),
    )


# A background job ignores SIGINT, and its child processes would inherit that.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)


class Machine:
    """The GPUs, packages and programs that parts may need."""

    def __init__(self, options: argparse.Namespace) -> None:
        probe = Part("probe", [sys.executable, "-c", PROBE])
        probe.run(time.monotonic() + 60)
        if probe.has_failed:
            sys.exit(f"{probe.errors}\nImporting spiraltorch {probe.result}: see --wheel.")
        self.gpus, self.versions, has_torch_gpu, library = json.loads(probe.output.splitlines()[-1])
        if library:  # test programs look for it too
            os.environ.setdefault("SPIRALTORCH_LIB_WGPU_NATIVE", library)
        self.is_rehearsal: bool = options.rehearse
        self.unit_gpu = str(options.unit_gpu.resolve())
        self.present = {*self.gpus, *self.versions}
        self.present |= {"PyTorch on a GPU"} if has_torch_gpu else set()
        self.present |= {"unit_gpu"} if options.unit_gpu.exists() else set()
        self.present |= {"compute-sanitizer"} if shutil.which("compute-sanitizer") else set()
        # A rehearsal runs PyTorch's parts on the CPU.
        self.torch = ("torch",) if options.rehearse else ("torch", "PyTorch on a GPU")

    def devices(self) -> Iterator[Part]:
        yield Part("`devices --check`", [sys.executable, "-m", "spiraltorch", "devices", "--check"])
        for device in ("wgpu", "cuda", "hip"):
            command = [sys.executable, "-W", "error", "-c", SESSION_PROGRAMS, device]
            strict = {"SPIRALTORCH_STRICT": "1"}
            yield Part(f"`examples/session` on {device}", command, [device], strict)

    def tests(self) -> Iterator[Part]:
        """The parts that cannot be divided come first, so that the shards fill the cores later."""
        yield from self.native_tests()
        yield from self.torch_tests()

    def native_tests(self) -> Iterator[Part]:
        tier = ["--tier", "test"] if self.is_rehearsal else []
        shards = {"softmax": ["-tc=softmax: rows sum*"]} if self.is_rehearsal else UNIT_SHARDS
        for device in ("cuda", "hip", "wgpu"):
            variables = {"SPIRALTORCH_TEST_CARD": device, "SPIRALTORCH_TEST_WGPU": "1"}
            for file in DEVICE_TESTS[:1] if self.is_rehearsal else DEVICE_TESTS:
                command = [*PYTEST, f"tests/python/gpu/{file}", *tier]
                yield Part(f"`{file}` on {device}", command, [device, "pytest"], variables)
            for name, filters in shards.items() if device in self.gpus else [("all", [])]:
                command = [self.unit_gpu, *filters]
                yield Part(
                    f"`unit_gpu` on {device}: {name}", command, [device, "unit_gpu"], variables
                )

        for file in () if self.is_rehearsal else NVIDIA_TESTS:
            command = [*PYTEST, f"tests/python/gpu/{file}"]
            yield Part(f"`{file}`", command, ["cuda", "pytest"], ONE_THREAD)

    def torch_tests(self) -> Iterator[Part]:
        command = [sys.executable, "bench/pytorch/bench_torch_nn.py", "accuracy"]
        command += ["--device", "cuda"]
        command += ["--rehearse"] if self.is_rehearsal else []
        yield Part("gradients of the layers for PyTorch", command, [*self.torch, "cuda"])

        file = "tests/python/bridges/test_torch_nn_convolution.py"
        command = [*PYTEST, file, "-k", "on_the_device"]
        yield Part("a convolutional network for PyTorch", command, ["pytest", *self.torch, "cuda"])

        for name, (files, count) in TORCH_TESTS.items():
            paths = [f"tests/python/bridges/{file}" for file in files]
            yield from shards_of(name, paths, count, ["pytest", "PyTorch on a GPU", "cuda"])

    def sanitizer(self) -> Iterator[Part]:
        tool = ["compute-sanitizer", "--error-exitcode", "1", "--report-api-errors", "no"]
        tool += ["--launch-timeout", "0"]
        # With a filter by name, racecheck itself fails in PyTorch's products of bfloat16.
        filters = {"memcheck": ["--kernel-name", "kns=spiraltorch_kernel"], "racecheck": []}
        exact_blocks = {"PYTORCH_NO_CUDA_MEMORY_CACHING": "1"}  # PyTorch's cache hides overruns
        for case, checks in SANITIZER_CASES.items():
            command = [sys.executable, "tools/gpu_memory_cases.py", case]
            if self.is_rehearsal:
                if case not in LAYER_CASES:  # the tests run their checks on the emulator
                    name = f"{case} on the CPU, without the tool"
                    yield Part(name, [*command, "cpu"], self.torch)
                continue
            needs = [*self.torch, "cuda", "compute-sanitizer"]
            for check in checks:
                checked = [*tool, *filters[check], "--tool", check, *command]
                yield Part(f"compute-sanitizer, {check}: {case}", checked, needs, exact_blocks)

    def benchmarks(self) -> Iterator[Part]:
        for name, (program, needs) in BENCHMARKS.items():
            command = [sys.executable, *f"bench/{program}".split()]
            command += ["--rehearse"] if self.is_rehearsal else []
            yield Part(f"benchmark: {name}", command, [*self.torch, *needs])


def run_stage(machine: Machine, stage: str, seconds: float) -> list[Part]:
    """Tests share the GPU. Benchmarks run one by one, and none may take over half of the time."""
    parts: list[Part] = list(getattr(machine, stage)())
    deadline = time.monotonic() + seconds
    is_timed = stage == "benchmarks"

    def run(part: Part) -> None:
        if missing := [need for need in part.needs if need not in machine.present]:
            part.result = f"skipped: needs {' and '.join(missing)}"
        else:
            part.run(min(deadline, time.monotonic() + seconds / 2) if is_timed else deadline)
        name = f"{part.name}, shard {part.shard}" if part.shard else part.name
        print(f"{name}: {part.result} ({part.seconds:.0f} s)", flush=True)

    with ThreadPoolExecutor(1 if is_timed else os.cpu_count()) as pool:
        list(pool.map(run, parts))
    return [joined(list(shards)) for _, shards in itertools.groupby(parts, lambda part: part.name)]


def details(part: Part) -> str:
    """Formats a part's output: tables stay Markdown, and other output is quoted. A failure also
    shows the start of its output, since one illegal address fails all later tests."""
    if part.output.startswith("|") and not part.has_failed:
        return part.output.strip()
    lines = (part.output + (part.errors if part.has_failed else "")).strip().splitlines()
    lines = [line for line in lines if not PASSED_TEST.search(line)]
    if not (part.has_failed or "--check" in part.command or part.name.startswith("benchmark")):
        lines = lines[-8:]
    elif len(lines) > 150:
        first_failure = next((i for i, line in enumerate(lines) if "= FAILURES =" in line), 0)
        shown = {*range(30), *range(first_failure, first_failure + 70)}
        beginning = [line for i, line in enumerate(lines[:-50]) if i in shown]
        lines = [*beginning, "[The log has the whole output.]", *lines[-50:]]
    return "\n".join(f"    {line}" for line in lines)


def without_home(text: str) -> str:
    return text.replace(str(pathlib.Path.home()), "~")


def log(parts: list[Part]) -> str:
    """The whole output of the parts that failed."""
    failed = (part for part in parts if part.has_failed)
    return without_home("".join(f"## {p.name}: {p.result}\n{p.output}{p.errors}\n" for p in failed))


def report(machine: Machine, parts: list[Part]) -> str:
    lines = [f"# SpiralTorch GPU report{' (rehearsal on emulators)' * machine.is_rehearsal}", ""]
    lines += [
        f"- {platform.platform()}, {os.cpu_count()} cores, Python {platform.python_version()}"
    ]
    lines += ["- " + ", ".join(f"{name} {version}" for name, version in machine.versions.items())]
    lines += [f"- {backend}: {name}" for backend, name in machine.gpus.items()] or ["- No GPU"]
    lines += ["", "| part | result | seconds |", "|---|---|--:|"]
    lines += [f"| {part.name} | {part.result} | {part.seconds:.0f} |" for part in parts]
    for part in parts:
        lines += ["", f"## {part.name}", "", text] if (text := details(part)) else []
    return without_home("\n".join(lines)) + "\n"


def use_emulators() -> None:
    fake = ROOT / "build/dev/tests/fakes/libfake_cuda.so"
    if not fake.exists():
        sys.exit("--rehearse needs the emulated GPUs: run ./test.sh gpu first")
    os.environ.update({f"SPIRALTORCH_LIB_{n}": str(fake) for n in ("CUDA", "NVRTC", "CUBLASLT")})
    os.environ.update(
        SPIRALTORCH_WGPU_SOFTWARE="1", SPIRALTORCH_CACHE_DIR=str(fake.parent / "cache")
    )


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/check_gpu.sh", description=__doc__)
    path = pathlib.Path
    parser.add_argument("--wheel", type=path, help="test this wheel, without installing it")
    unit_gpu = ROOT / "build/dev/tests/unit/gpu/unit_gpu"
    parser.add_argument("--unit-gpu", type=path, default=unit_gpu, help="by default ./test.sh's")
    parser.add_argument("--report", type=path, default="gpu-report.md", help="(gpu-report.md)")
    parser.add_argument("--stages", nargs="+", choices=STAGES, default=STAGES, help="only these")
    parser.add_argument("--patience", type=float, default=1, help="multiplies the time limits")
    parser.add_argument(
        "--rehearse", action="store_true", help="on emulated GPUs, with tiny inputs"
    )
    options = parser.parse_args()
    if options.wheel and not zipfile.is_zipfile(options.wheel):
        parser.error(f"--wheel: '{options.wheel}' is not a wheel")
    if not options.report.parent.is_dir():
        parser.error(f"--report: the folder '{options.report.parent}' does not exist")
    return options


def main() -> int:
    options = parse_options()
    os.environ.update(PYTHONUNBUFFERED="1", HF_HUB_OFFLINE="1", SPIRALTORCH_SOURCE_DIR=str(ROOT))
    if options.rehearse:
        use_emulators()
    with tempfile.TemporaryDirectory() as site:
        if options.wheel:
            shutil.unpack_archive(options.wheel, site, "zip")
            paths = filter(None, [site, os.environ.get("PYTHONPATH")])
            os.environ["PYTHONPATH"] = os.pathsep.join(paths)
        machine = Machine(options)
        parts: list[Part] = []
        spare = 0.0  # what earlier stages did not use
        for stage in (name for name in STAGES if name in options.stages):
            seconds = STAGES[stage] * options.patience * (4 if options.rehearse else 1) + spare
            start = time.monotonic()
            parts += run_stage(machine, stage, seconds)
            spare = max(0.0, seconds - (time.monotonic() - start))
            options.report.write_text(report(machine, parts), encoding="utf-8")
            pathlib.Path(f"{options.report}.log").write_text(log(parts), encoding="utf-8")
    print(f"Report: {options.report}{'' if machine.gpus else ' (no GPU was found)'}")
    return int(not machine.gpus or any(part.has_failed for part in parts))


if __name__ == "__main__":
    sys.exit(main())
