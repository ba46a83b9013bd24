"""Text generation with DistilGPT-2, beside transformers and beside one read of its weights.

    python bench/bench_generation.py [speed] [memory] [greedy] [--device cuda] [--rehearse]

It needs PyTorch and transformers. Both sides compute in float32, keep a cache, and give only the
last token's logits. They take turns, and a time is the median of the turns. A token includes its
choice by argmax. With --random the weights are random, and nothing is downloaded.
"""

import argparse
import functools
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import torch  # type: ignore[import-not-found]
import transformers  # type: ignore[import-not-found]

import spiraltorch as st
from spiraltorch import nn

EXAMPLES = str(pathlib.Path(__file__).resolve().parents[1] / "examples")
sys.path.append(EXAMPLES)
from gpt2 import load_gpt2, model_file  # noqa: E402

NAME, TURNS, TOKENS_PER_TURN = "distilbert/distilgpt2", 7, 6
MEMORY = """
import itertools, pathlib, re, sys
sys.path.append(sys.argv[1])
from gpt2 import generate, load_gpt2
net = load_gpt2(sys.argv[2])
list(itertools.islice(generate(net, list(range(int(sys.argv[3])))), 64))
peak = re.search(r"VmHWM:\\s*(\\d+)", pathlib.Path("/proc/self/status").read_text())[1]
print(1024 * int(peak), 4 * sum(p.rows * p.cols for p in net.parameters()))
"""


class Ours:
    """Greedy decoding of several sequences."""

    def __init__(self, net: nn.Module) -> None:
        self.net, self.cache, self.logits = net, nn.KVCache(), st.Tensor(1, 1)

    def start(self, ids: list[list[int]]) -> None:
        self.cache.reset()
        column = st.Tensor(ids).reshape(-1, 1)
        self.logits = self.net(column, lengths=len(ids[0]), cache=self.cache)
        self.logits[0, 0]  # waits for a GPU

    def step(self) -> list[int]:
        tokens = st.sample_logits(self.logits, temperature=0).data()
        self.logits = self.net(st.Tensor(len(tokens), 1, tokens), lengths=1, cache=self.cache)
        return tokens


class Theirs:
    def __init__(self, net: Any) -> None:
        self.net = net
        self.out: Any = None

    def start(self, ids: list[list[int]]) -> None:
        self.out = self.net(torch.tensor(ids, device=self.net.device), logits_to_keep=1)
        self.out.logits[0, 0, 0].item()

    def step(self) -> list[int]:
        tokens = self.out.logits.argmax(-1)
        chosen: list[int] = tokens[:, 0].tolist()
        self.out = self.net(tokens, past_key_values=self.out.past_key_values)
        return chosen


def milliseconds(call: Callable[[], object]) -> float:
    start = time.perf_counter()
    call()
    return 1e3 * (time.perf_counter() - start)


def time_case(sides: tuple[Ours, Theirs], sequences: int, length: int, turns: int) -> list[float]:
    """Returns both times of the prompt, both of a token, and that of one read of the weights."""
    peer = sides[1].net
    ids = torch.randint(peer.config.vocab_size, (sequences, length)).tolist()
    weights = torch.ones(peer.num_parameters(), device=peer.device)
    times: list[list[float]] = [[] for _ in range(5)]
    for _ in range(turns):
        for i, side in enumerate[Ours | Theirs](sides):
            times[i].append(milliseconds(functools.partial(side.start, ids)))
            side.step()  # each later step waits for the one before it
            times[2 + i] += [milliseconds(side.step) for _ in range(TOKENS_PER_TURN)]
        times[4] += [milliseconds(lambda: weights.sum().item()) for _ in range(3)]
    return [statistics.median(each) for each in times]


def compare_speed(sides: tuple[Ours, Theirs], is_gpu: bool, turns: int) -> None:
    print(
        "| threads | sequences | tokens | prompt, ms | × transformers | token, ms | × transformers "
        "| ÷ one read |\n|--:|--:|--:|--:|--:|--:|--:|--:|"
    )
    for threads in (1,) if is_gpu else (1, 2):
        torch.set_num_threads(threads)
        st.set_num_threads(threads)
        for sequences, length in (1, 16), (1, 512), (8, 16), (8, 512):
            is_long = sequences * length > 512 and not is_gpu
            prompt, their_prompt, token, their_token, read = time_case(
                sides, sequences, length if turns > 1 else 4, min(turns, 2) if is_long else turns
            )
            print(
                f"| {threads} | {sequences} | {length} | {prompt:.1f} "
                f"| {their_prompt / prompt:.2f} | {token:.2f} | {their_token / token:.2f} "
                f"| {token / read:.2f} |",
                flush=True,
            )


def measure_memory(model: str) -> None:
    """The peak of a whole process that loads the model and generates 64 tokens."""
    for length in 16, 512:
        command = [sys.executable, "-c", MEMORY, EXAMPLES, model, str(length)]
        peak, weights = map(int, subprocess.check_output(command).split())
        print(f"after {length} tokens: {peak / 1e6:.0f} MB, {peak / weights:.2f} times the weights")


def compare_greedy(ours: Ours, theirs: Theirs, model: str) -> None:
    """Twenty sentences of the licence, each continued by 64 tokens."""
    text = " ".join(pathlib.Path(EXAMPLES, "../LICENSE").read_text(encoding="utf-8").split())
    tokenizer, equal, error = transformers.AutoTokenizer.from_pretrained(model), 0, 0.0
    for sentence in [part for part in text.split(". ") if len(part) > 40][:20]:
        for side in ours, theirs:
            side.start([tokenizer.encode(sentence)])
        for _ in range(64):
            logits = theirs.out.logits[0].cpu()
            error = max(error, (torch.tensor(ours.logits.tolist()) - logits).abs().max().item())
            if ours.step() != theirs.step():
                print("they differ where the best logits are", logits.topk(2).values.tolist())
                break
        else:
            equal += 1
    print(f"{equal} of 20 continuations are equal, and logits differ by at most {error:.1e}")


def main(scratch: str) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=["speed", "memory", "greedy"])
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--random", action="store_true", help="random weights, without a download")
    parser.add_argument("--rehearse", action="store_true", help="a tiny random model on the CPU")
    options = parser.parse_args()

    model, device = scratch, "cpu" if options.rehearse else options.device
    if options.random or options.rehearse:
        tiny = {"n_embd": 24, "n_layer": 1, "vocab_size": 50} if options.rehearse else {}
        config = transformers.GPT2Config(**{"n_layer": 6} | tiny)
        transformers.GPT2LMHeadModel(config).save_pretrained(scratch)
    else:
        model_file(NAME, "config.json")
        model_file(NAME, "tokenizer.json")
        model = str(model_file(NAME, "model.safetensors").parent)

    peer = transformers.AutoModelForCausalLM.from_pretrained(model, dtype=torch.float32)
    with st.SpiralSession(device=device), torch.inference_mode():
        sides = Ours(load_gpt2(model)), Theirs(peer.to(device).eval())
        if "speed" in options.parts:
            compare_speed(sides, device != "cpu", 1 if options.rehearse else TURNS)
        if "memory" in options.parts:
            measure_memory(model)
        if "greedy" in options.parts:
            compare_greedy(*sides, NAME)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        main(folder)
