"""The footprint of a C++ program with one Adam step, beside the same program for libtorch.

    python bench/native/bench_footprint.py TORCH_FOLDER [LIBRARY]

TORCH_FOLDER has libtorch's `include` and `lib`, as its archive or a conda environment does. LIBRARY
is the static library, by default build/dev/libspiraltorch.a. It needs Linux, g++, strip and ldd.

The size is that of the stripped program and of the stripped shared libraries that it links, without
those of an empty C++ program. Times are CPU times, and that of a run is the median of 9.
"""

import os
import re
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RUNS = 9

SPIRALTORCH = """
#include <spiraltorch/spiraltorch.hpp>
namespace st = spiraltorch;
namespace nn = st::nn;
void step() {
  const auto net = nn::sequential({nn::Linear(4, 8), nn::Tanh(), nn::Linear(8, 1)});
  st::optim::Adam adam(net->parameters(), {.lr = 0.01});
  nn::MeanSquaredError()(net->forward(st::Tensor::randn(8, 4)), st::Tensor::randn(8, 1)).backward();
  adam.step();
}
"""
LIBTORCH = """
#include <torch/torch.h>
namespace nn = torch::nn;
void step() {
  nn::Sequential net(nn::Linear(4, 8), nn::Tanh(), nn::Linear(8, 1));
  torch::optim::Adam adam(net->parameters(), torch::optim::AdamOptions(0.01));
  torch::mse_loss(net->forward(torch::randn({8, 4})), torch::randn({8, 1})).backward();
  adam.step();
}
"""
# The program reports its own peak memory, because a child's resource usage includes its parent's.
MAIN = """
#include <fstream>
#include <iostream>
int main() {
  step();
  std::cout << std::ifstream("/proc/self/status").rdbuf();
}
"""


def run(*command: str | Path) -> tuple[float, str]:
    """Returns the CPU time of a command, and what it prints."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    printed = subprocess.check_output(command, text=True, env=os.environ | {"LC_ALL": "C"})
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, printed


def build(program: Path, step: str, flags: list[str]) -> float:
    """Returns the time of compiling and linking."""
    source = program.with_suffix(".cpp")
    source.write_text(step + MAIN, encoding="utf-8")
    return run("g++", "-std=c++23", "-O1", source, *flags, "-o", program)[0]


def libraries_of(program: Path) -> dict[str, Path]:
    found = re.findall(r"(\S+) => (/\S+)", run("ldd", program)[1])
    return {name: Path(path) for name, path in found}


def stripped_size(file: Path, folder: Path) -> int:
    copy = folder / "stripped"
    run("strip", "-o", copy, file)
    return copy.stat().st_size


def report(program: Path, step: str, flags: list[str], standard_libraries: set[str]) -> None:
    compiling = build(program, step, flags)
    own = [path for name, path in libraries_of(program).items() if name not in standard_libraries]
    size = sum(stripped_size(file, program.parent) for file in [program, *own])
    runs = [run(program) for _ in range(RUNS)]
    kibibytes = int(re.findall(r"VmHWM:\s*(\d+)", runs[-1][1])[0])
    print(
        f"{program.name}: compiling and linking {compiling:.1f} s, size {size / 1e6:.1f} MB,",
        f"from start to exit {1e3 * statistics.median(seconds for seconds, _ in runs):.1f} ms,",
        f"peak memory {kibibytes * 1024 / 1e6:.1f} MB",
    )


def main(torch_folder: str, library: str = str(ROOT / "build/dev/libspiraltorch.a")) -> None:
    torch = Path(torch_folder).resolve()
    ours = ["-DSPIRALTORCH_STATIC", f"-I{ROOT / 'include'}", library, "-Wl,--as-needed"]
    ours += ["-lutf8proc", "-lz", "-lzstd", "-llzma", "-lexpat", "-lyaml", "-ldl", "-pthread"]
    theirs = [f"-I{torch}/include", f"-I{torch}/include/torch/csrc/api/include"]
    theirs += [f"-L{torch}/lib", f"-Wl,-rpath,{torch}/lib", "-ltorch_cpu", "-lc10"]

    with tempfile.TemporaryDirectory() as folder:
        empty = Path(folder, "empty")
        build(empty, "void step() {}", [])
        standard_libraries = set(libraries_of(empty))
        report(Path(folder, "spiraltorch"), SPIRALTORCH, ours, standard_libraries)
        report(Path(folder, "libtorch"), LIBTORCH, theirs, standard_libraries)


if __name__ == "__main__":
    if not 2 <= len(sys.argv) <= 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
