#!/usr/bin/env python3
"""Compiles the kernels' sources with NVRTC and hipRTC. No GPU is needed.

    check_kernels.py FOLDER [--nvrtc LIBRARY] [--hiprtc LIBRARY] [--every N] [--oldest SM]
                     [--since BASE]

FOLDER holds what an emulated GPU had to compile (FAKE_GPU_TEXTS, tests/fakes/gpu/gpu.hpp).
"""

import argparse
import ctypes
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from changed_code import merge_base
from sampling import Case, changed_kernels, sample, summary


@dataclass(frozen=True)
class Compiler:
    """A run-time compiler and the options that the library uses (src/backend/rtc/compiler.cpp)."""

    library: str
    prefix: str
    options: tuple[str, ...]

    def words(self, path: Path) -> tuple[str, float]:
        """Compiles a source, and returns the error log (empty on success) and the time in
        seconds."""
        library = ctypes.CDLL(self.library)

        def call(name: str, *arguments: object) -> int:
            return int(getattr(library, self.prefix + name)(*arguments))

        program = ctypes.c_void_p()
        text = path.read_bytes()
        call("CreateProgram", ctypes.byref(program), text, path.name.encode(), 0, None, None)
        options = (ctypes.c_char_p * len(self.options))(*(o.encode() for o in self.options))
        start = time.perf_counter()
        failed = call("CompileProgram", program, len(options), options)
        seconds = time.perf_counter() - start
        size = ctypes.c_size_t()
        call("GetProgramLogSize", program, ctypes.byref(size))
        log = ctypes.create_string_buffer(size.value + 1)
        call("GetProgramLog", program, log)
        call("DestroyProgram", ctypes.byref(program))
        said = (log.value.decode(errors="replace") or "refused") if failed else ""
        return said, seconds


def architectures(nvrtc: str, oldest: int) -> list[int]:
    """Returns NVRTC's oldest architecture that is at least `oldest`, and its newest up to sm_90."""
    library = ctypes.CDLL(nvrtc)
    count = ctypes.c_int()
    library.nvrtcGetNumSupportedArchs(ctypes.byref(count))
    known = (ctypes.c_int * count.value)()
    library.nvrtcGetSupportedArchs(known)
    return [max(min(known), oldest), max(arch for arch in known if arch <= 90)]


def compilers(nvrtc: str | None, hiprtc: str | None, oldest: int = 0) -> list[Compiler]:
    """Returns a compiler for each GPU architecture to check."""
    found = []
    if nvrtc:
        for arch in architectures(nvrtc, oldest):
            options = (f"--gpu-architecture=sm_{arch}", "--std=c++17", "--fmad=false", "-w")
            found.append(Compiler(nvrtc, "nvrtc", options))
    if hiprtc:
        for name in ("gfx90a", "gfx1030"):
            options = (f"--offload-arch={name}", "--std=c++17", "-ffp-contract=off", "-w")
            found.append(Compiler(hiprtc, "hiprtc", options))
    return found


def sampled(texts: list[Path], base: str) -> list[Path]:
    """Returns a sample of the sources, named KERNEL-HASH.cu, that has each kernel at least once."""
    root = Path.cwd()
    cases = [Case(text.name, subject=text.stem.rpartition("-")[0]) for text in texts]
    kept = sample(cases, merge_base(root, base), changed_kernels(root, base, cases))
    print(summary(len(kept), len(cases), base), flush=True)
    return [text for text in texts if text.name in kept]


def main() -> int:
    """Returns 1 if any source fails to compile or there are none, and otherwise 0."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--nvrtc", help="libnvrtc.so")
    parser.add_argument("--hiprtc", help="libhiprtc.so, or a libamdhip64.so that has it")
    parser.add_argument("--every", type=int, default=1, help="only each N-th text")
    parser.add_argument("--oldest", type=int, default=0, help="such as 80: no GPU before sm_80")
    parser.add_argument("--since", help="only a sample, for the changes since this commit")
    options = parser.parse_args()
    texts = sorted(options.folder.glob("*.cu"))[:: options.every]
    if options.since:
        texts = sampled(texts, options.since)
    refused = 0
    with ProcessPoolExecutor() as pool:
        for compiler in compilers(options.nvrtc, options.hiprtc, options.oldest):
            results = list(pool.map(partial(Compiler.words, compiler), texts))
            failures = 0
            for text, (said, _) in zip(texts, results, strict=True):
                if said:
                    failures += 1
                    print(f"{text.name}, {compiler.options[0]}:\n{said[:2000]}", file=sys.stderr)
            refused += failures
            times = sorted(seconds for _, seconds in results)
            print(
                f"{compiler.options[0]}: {len(texts) - failures} of {len(texts)} compile, "
                f"{times[len(times) // 2]:.2f} s in the middle, {times[-1]:.2f} s at most, "
                f"{sum(t > 1 for t in times)} over 1 s"
            )
    return 1 if refused or not texts else 0


if __name__ == "__main__":
    sys.exit(main())
