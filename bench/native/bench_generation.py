"""Text generation with DistilGPT-2 and SmolLM2, beside transformers and one read of the memory.

    python bench/native/bench_generation.py [PART...] [--models gpt2 llama] [--device cuda]
        [--rehearse]

The parts are speed, forks, cross, memory and greedy. It needs PyTorch and transformers. Both sides
compute in float32, keep a cache, and give only the last token's logits. They take turns, and a time
is the median of the turns. A token includes its choice by argmax. With --random the weights are
random, and nothing is downloaded.
"""

import argparse
import copy
import functools
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import torch  # type: ignore[import-not-found]
import transformers  # type: ignore[import-not-found]

import spiraltorch as st
from spiraltorch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import mean_time, median_times

EXAMPLES = str(pathlib.Path(__file__).resolve().parents[2] / "examples")
sys.path.append(EXAMPLES)
from gpt2 import load_gpt2, model_file  # noqa: E402
from llama import load_llama  # noqa: E402

PARTS = ["speed", "forks", "cross", "memory", "greedy"]
NAMES = {"gpt2": "distilbert/distilgpt2", "llama": "HuggingFaceTB/SmolLM2-135M-Instruct"}
# The sequences and their tokens.
CASES = {"gpt2": [(1, 16), (1, 512), (8, 16), (8, 512)], "llama": [(1, 16), (1, 1000)]}
SMOLLM2 = {"vocab_size": 49152, "hidden_size": 576, "intermediate_size": 1536}
SMOLLM2 |= {"num_hidden_layers": 30, "num_attention_heads": 9, "num_key_value_heads": 3}
TURNS, TOKENS_PER_TURN = 7, 6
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

    def endings(self, all_tokens: list[list[int]]) -> None:
        """Scores each ending after the text, which stays as it is."""
        for tokens in all_tokens:
            self.net([tokens], cache=self.cache.copy())[0, 0]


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

    def endings(self, all_tokens: list[list[int]]) -> None:
        for tokens in all_tokens:
            ids, cache = torch.tensor([tokens], device=self.net.device), self.out.past_key_values
            out = self.net(ids, past_key_values=copy.deepcopy(cache), logits_to_keep=1)
            out.logits[0, 0, 0].item()


def milliseconds(call: Callable[[], object]) -> float:
    return 1e3 * mean_time(call, clock=time.perf_counter)


def time_case(sides: tuple[Ours, Theirs], sequences: int, length: int, turns: int) -> list[float]:
    """Returns both times of the prompt, both of a token, and one read of weights and cache."""
    peer = sides[1].net
    ids = torch.randint(peer.config.vocab_size, (sequences, length)).tolist()
    config = peer.config
    key_heads = getattr(config, "num_key_value_heads", config.num_attention_heads)
    per_token = 2 * config.num_hidden_layers * config.hidden_size * key_heads
    cached = sequences * length * per_token // config.num_attention_heads
    weights = torch.ones(peer.num_parameters() + cached, device=peer.device)
    times: list[list[float]] = [[] for _ in range(5)]
    for _ in range(turns):
        for i, side in enumerate[Ours | Theirs](sides):
            times[i].append(milliseconds(functools.partial(side.start, ids)))
            side.step()  # each later step waits for the one before it
            times[2 + i] += [milliseconds(side.step) for _ in range(TOKENS_PER_TURN)]
        times[4] += [milliseconds(lambda: weights.sum().item()) for _ in range(3)]
    return [statistics.median(each) for each in times]


def thread_counts(device: str) -> Iterator[int]:
    for threads in (1, 2) if device == "cpu" else (1,):
        torch.set_num_threads(threads)
        st.set_num_threads(threads)
        yield threads


def compare_speed(sides: tuple[Ours, Theirs], name: str, device: str, turns: int) -> None:
    print(
        f"| {name}: threads | sequences | tokens | prompt, ms | × transformers | token, ms "
        "| × transformers | ÷ one read |\n|--:|--:|--:|--:|--:|--:|--:|--:|"
    )
    for threads in thread_counts(device):
        for sequences, length in CASES[name]:
            is_long = sequences * length > 512 and device == "cpu"
            prompt, their_prompt, token, their_token, read = time_case(
                sides, sequences, length if turns > 1 else 4, min(turns, 3) if is_long else turns
            )
            print(
                f"| {threads} | {sequences} | {length} | {prompt:.1f} "
                f"| {their_prompt / prompt:.2f} | {token:.2f} | {their_token / token:.2f} "
                f"| {token / read:.2f} |",
                flush=True,
            )
    print()


def print_speedup(what: str, calls: list[Callable[[], object]], turns: int) -> None:
    ours, theirs = median_times(calls, turns, clock=time.perf_counter)
    print(f"{what}: {1e3 * ours:.2f} ms, {theirs / ours:.2f} times the peer's speed", flush=True)


def compare_forks(sides: tuple[Ours, Theirs], name: str, device: str, turns: int) -> None:
    """Four endings of 10 tokens, each on a copy of the cache of 400."""
    vocabulary = sides[1].net.config.vocab_size
    text, endings = (torch.randint(vocabulary, shape).tolist() for shape in ((1, 400), (4, 10)))
    for side in sides:
        side.start(text)
    for threads in thread_counts(device):
        calls: list[Any] = [functools.partial(side.endings, endings) for side in sides]
        print_speedup(f"{name}, four endings, {threads} threads", calls, turns)


def compare_cross_attention(device: str, turns: int) -> None:
    """One token and 1,500 keys of 384 columns, as in whisper-tiny. PyTorch's keys are stored."""
    dim, heads, keys = 384, 6, 1500
    layer, cache = nn.MultiheadAttention(dim, heads, batch_first=True), nn.KVCache()
    query, memory = st.randn(1, 1, dim), st.randn(1, keys, dim)
    to_query, to_output = (torch.nn.Linear(dim, dim, device=device) for _ in range(2))
    x, (k, v) = (
        torch.randn(1, dim, device=device),
        torch.randn(2, 1, heads, keys, 64, device=device),
    )

    def ours() -> None:
        layer(query, memory, memory, cache=cache)[0][0, 0, 0]

    def theirs() -> None:
        q = to_query(x).view(1, heads, 1, -1)
        mixed = torch.nn.functional.scaled_dot_product_attention(q, k, v)
        to_output(mixed.reshape(1, dim))[0, 0].item()

    for threads in thread_counts(device):
        print_speedup(f"cross-attention, {threads} threads", [ours, theirs], 30 * turns)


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
    print(
        f"{model}: {equal} of 20 continuations are equal, and logits differ by at most {error:.1e}"
    )


def model_folder(name: str, options: argparse.Namespace, scratch: str) -> str:
    if not (options.random or options.rehearse):
        model_file(NAMES[name], "config.json")
        return str(model_file(NAMES[name], "model.safetensors").parent)

    tiny = {"vocab_size": 50, "hidden_size": 36, "num_hidden_layers": 1} if options.rehearse else {}
    if name == "gpt2":
        config = transformers.GPT2Config(**{"num_hidden_layers": 6} | tiny)
    else:
        config = transformers.LlamaConfig(**SMOLLM2 | tiny, tie_word_embeddings=True)
    transformers.AutoModelForCausalLM.from_config(config).save_pretrained(f"{scratch}/{name}")
    return f"{scratch}/{name}"


def native_model(name: str, folder: str) -> nn.Module:
    if name == "gpt2":
        return load_gpt2(folder)
    *body, head = load_llama(folder)
    return nn.Sequential(*body, nn.LastTokenPooling(), head)


def main(scratch: str) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=PARTS)
    parser.add_argument("--models", nargs="+", choices=NAMES, default=list(NAMES))
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--random", action="store_true", help="random weights, without a download")
    parser.add_argument("--rehearse", action="store_true", help="a tiny random model on the CPU")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"got the parts {sorted(unknown)}, expected some of {PARTS}")
    device, turns = ("cpu", 1) if options.rehearse else (options.device, TURNS)

    with st.SpiralSession(device=device), torch.inference_mode():
        for name in options.models if options.parts != ["cross"] else []:
            folder = model_folder(name, options, scratch)
            peer = transformers.AutoModelForCausalLM.from_pretrained(folder, dtype=torch.float32)
            sides = Ours(native_model(name, folder)), Theirs(peer.to(device).eval())
            if "speed" in options.parts:
                compare_speed(sides, name, device, turns)
            if "forks" in options.parts:
                compare_forks(sides, name, device, turns)
            if "memory" in options.parts and name == "gpt2":
                measure_memory(folder)
            if "greedy" in options.parts:
                compare_greedy(*sides, NAMES[name])
        if "cross" in options.parts:
            compare_cross_attention(device, turns)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(temporary)
