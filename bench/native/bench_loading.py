"""The cost of loading SmolLM2-135M beside transformers, and that of `randn` beside PyTorch.

    python bench/native/bench_loading.py [MODEL] [--rounds 6]

MODEL is what `examples/llama.py` takes. Each load has a process of its own, which has imported its
libraries, and finds the file in the page cache. Both sides end with float32 weights in memory.
Times are the least CPU times of alternating rounds, on one thread. Memory is what loading adds to
the process's peak. It needs transformers and Linux.
"""

import argparse
import functools
import itertools
import os
import pathlib
import subprocess
import sys
import tempfile

import torch  # type: ignore[import-not-found]

import spiraltorch as st

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

EXAMPLES = str(pathlib.Path(__file__).resolve().parents[2] / "examples")
sys.path.append(EXAMPLES)
from llama import load_llama, model_file  # noqa: E402
from llama_finetune import save_llama  # noqa: E402

OURS = f"import sys; sys.path.append({EXAMPLES!r}); from llama import load_llama as load"
THEIRS = """
import torch, transformers
torch.set_num_threads(1)
transformers.utils.logging.disable_progress_bar()
kind = transformers.LlamaForCausalLM
load = lambda folder: kind.from_pretrained(folder, dtype=torch.float32)
"""
TIMED = """
import sys, time
def megabytes(kind):
    return int(open("/proc/self/status").read().split(kind + ":")[1].split()[0]) / 1024
before, start = megabytes("VmRSS"), time.process_time()
net = load(sys.argv[1])
print(time.process_time() - start, megabytes("VmHWM") - before)
"""


def cost_of_loading(program: str, folder: str) -> tuple[float, float]:
    """Returns the seconds and the megabytes."""
    command = [sys.executable, "-c", program + TIMED, folder]
    output = subprocess.check_output(command, env=os.environ | {"SPIRALTORCH_NUM_THREADS": "1"})
    seconds, megabytes = map(float, output.split())
    return seconds, megabytes


def compare_loading(model: str, rounds: int) -> None:
    model_file(model, "config.json")
    published = str(model_file(model, "model.safetensors").parent)
    with tempfile.TemporaryDirectory() as saved:
        save_llama(load_llama(published), published, pathlib.Path(saved))
        cases = [(OURS, published), (THEIRS, published), (OURS, saved)]

        # The order changes, since the cost of page faults depends on the process before.
        costs: dict[tuple[str, str], list[tuple[float, float]]] = {case: [] for case in cases}
        for order in itertools.islice(itertools.cycle(itertools.permutations(cases)), rounds):
            for case in order:
                costs[case].append(cost_of_loading(*case))
    (ours, our_peak), (theirs, their_peak), (own, _) = map(min, costs.values())
    print(f"published: {ours:.2f} s, {ours / theirs:.2f} times transformers' {theirs:.2f} s")
    print(f"peak: {our_peak:.0f} MB, and transformers' {their_peak:.0f} MB")
    print(f"saved by llama_finetune.py: {own:.2f} s, {own / ours:.2f} times the published one's")


def compare_randn(rounds: int) -> None:
    st.set_num_threads(1)
    torch.set_num_threads(1)
    for shape in (100, 100), (1000, 1000), (49152, 576):
        calls = [functools.partial(draw, *shape) for draw in (st.Tensor.randn, torch.randn)]
        ours, theirs = least_times(calls, rounds)
        print(f"randn{shape}: {1e3 * ours:.3g} ms, {ours / theirs:.2f} times PyTorch's")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("model", nargs="?", default="HuggingFaceTB/SmolLM2-135M-Instruct")
    parser.add_argument("--rounds", type=int, default=6)
    options = parser.parse_args()
    compare_loading(options.model, options.rounds)
    compare_randn(options.rounds)


if __name__ == "__main__":
    main()
