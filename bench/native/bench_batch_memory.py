"""The memory and the speed of training, with batches of varying and of equal shapes. For Linux.

    python bench/native/bench_batch_memory.py [lengths] [steady] [--other FOLDER]

lengths: an adapter trains inside four frozen layers of SmolLM2-135M's sizes, on 17 batches of 64 to
512 tokens. It prints what that adds to the process's peak, beside transformers, which it needs.

steady: several models train on batches of one shape. It prints a step's least CPU time on one
thread, its page faults and the added memory, also for the package in FOLDER, such as a release.
Each figure has a process of its own, and the packages take turns.
"""

import argparse
import json
import os
import pathlib
import random
import resource
import subprocess
import sys
from collections.abc import Callable
from typing import Any

import spiraltorch as st
from spiraltorch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

DIM, HIDDEN, WORDS, LAYERS = 576, 1536, 49152, 4
BLOCK: dict[str, Any] = {"activation": "silu", "gated": True, "norm": "rms", "norm_first": True}
BLOCK |= {"bias": False, "causal": True, "kv_heads": 3, "rotary_base": 1e5}
LENGTHS = random.Random(0).sample(range(64, 513), 17)
Step = Callable[[int], object]


def megabytes(kind: str) -> float:
    return int(pathlib.Path("/proc/self/status").read_text().split(f"{kind}:")[1].split()[0]) / 1024


def start_measuring() -> float:
    st.free_unused_memory()
    pathlib.Path("/proc/self/clear_refs").write_text("5")  # resets the peak
    return megabytes("VmRSS")


def trained(net: nn.Module, part: nn.Module, inputs: Callable[[int], st.Tensor]) -> Step:
    trainer = st.ModuleTrainer(optimizer=st.optim.AdamW(part.parameters(), lr=1e-4), clip_norm=1.0)

    def step(rows: int) -> None:
        nn.CrossEntropy()(net(inputs(rows)), st.Tensor(rows, 1)).backward()
        trainer.apply_step(part)

    return step


def decoder(is_frozen: bool, words: int = WORDS) -> Step:
    tokens, adapter = nn.Embedding(words, DIM, std=0.02), nn.Residual(nn.Linear(DIM, DIM))
    blocks = [nn.TransformerBlock(DIM, 9, HIDDEN, **BLOCK) for _ in range(LAYERS)]
    net = nn.Sequential(tokens, adapter, *blocks, nn.RMSNorm(DIM), nn.TiedLinear(tokens))
    part = adapter if is_frozen else net
    for parameter in net.parameters():
        parameter.requires_grad_(False)
    for parameter in part.parameters():
        parameter.requires_grad_(True)
    return trained(net, part, lambda rows: st.Tensor(rows, 1, list(range(rows))))


def peer_decoder() -> Step:
    import torch  # type: ignore[import-not-found]
    import transformers  # type: ignore[import-not-found]

    torch.set_num_threads(1)
    sizes = {"vocab_size": WORDS, "hidden_size": DIM, "intermediate_size": HIDDEN}
    sizes |= {"num_hidden_layers": LAYERS, "num_attention_heads": 9, "num_key_value_heads": 3}
    config = transformers.LlamaConfig(**sizes, tie_word_embeddings=True, use_cache=False)
    net = transformers.LlamaForCausalLM(config).requires_grad_(False)
    adapter = torch.nn.Linear(DIM, DIM)
    optimizer = torch.optim.AdamW(adapter.parameters(), lr=1e-4)

    def step(rows: int) -> None:
        x = net.get_input_embeddings()(torch.arange(rows)[None])
        targets = torch.zeros(rows, dtype=torch.long)
        loss = torch.nn.functional.cross_entropy(
            net(inputs_embeds=x + adapter(x)).logits[0], targets
        )
        loss.backward()
        torch.nn.utils.clip_grad_norm_(adapter.parameters(), 1.0)
        optimizer.step()
        optimizer.zero_grad()

    return step


def stack(*layers: Any, columns: int) -> Step:
    net = nn.Sequential(*layers)
    return trained(net, net, lambda rows: st.Tensor.full(rows, columns, 0.01))


def perceptron(*sizes: int) -> Step:
    layers = [(nn.Linear(a, b), nn.Tanh()) for a, b in zip(sizes, sizes[1:], strict=False)]
    return stack(*[layer for pair in layers for layer in pair][:-1], columns=sizes[0])


# How each model is made, the rows of its batch, and the steps of a round.
STEADY: dict[str, tuple[Callable[[], Step], int, int]] = {
    "small perceptron": (lambda: perceptron(16, 64, 64, 4), 32, 1000),
    "perceptron": (lambda: perceptron(784, 512, 256, 10), 256, 20),
    "tall batch": (lambda: perceptron(20, 96, 40, 7), 50_000, 2),
    "hyperbolic": (
        lambda: stack(nn.PoincareLinear(64, 128), nn.PoincareMLR(128, 50), columns=64),
        4096,
        4,
    ),
    "adapter": (lambda: decoder(True, 8192), 256, 1),
    "decoder": (lambda: decoder(False, 8192), 128, 1),
}


def measure(case: str) -> list[float]:
    """Runs in a process of its own."""
    if case in STEADY:
        make, rows, repeats = STEADY[case]
        step, before = make(), start_measuring()
        least_times([lambda: step(rows)], 3, repeats=repeats)
        faults = resource.getrusage(resource.RUSAGE_SELF).ru_minflt
        (seconds,) = least_times([lambda: step(rows)], 5, repeats=repeats)
        faults = resource.getrusage(resource.RUSAGE_SELF).ru_minflt - faults
        return [1e3 * seconds, faults / (5 * repeats), megabytes("VmHWM") - before]

    step = peer_decoder() if case == "transformers" else decoder(True)
    before = start_measuring()
    for rows in [max(LENGTHS)] if case == "longest" else LENGTHS:
        step(rows)
    return [megabytes("VmHWM") - before]


def in_process(case: str, package: str | None = None) -> list[float]:
    variables = os.environ | {"SPIRALTORCH_NUM_THREADS": "1"}
    variables |= {"PYTHONPATH": package} if package else {}
    output = subprocess.check_output([sys.executable, __file__, "--here", case], env=variables)
    return list(json.loads(output))


def compare_lengths(other: str | None) -> None:
    (ours,), (longest,), (theirs,) = map(in_process, ("lengths", "longest", "transformers"))
    print(f"17 lengths add {ours:.0f} MB, and the longest alone {longest:.0f} MB")
    print(f"transformers adds {theirs:.0f} MB: ours is {ours / theirs:.2f} times that")
    if other:
        print(f"{other} adds {in_process('lengths', other)[0]:.0f} MB")


def compare_steady(other: str | None) -> None:
    packages = [None, other] if other else [None]
    print("| model | step, ms | page faults | added MB |\n|---|--:|--:|--:|")
    for case in STEADY:
        rounds = [[in_process(case, package) for package in packages] for _ in range(3)]
        best = [min(runs) for runs in zip(*rounds, strict=True)]
        cells = [" / ".join(f"{x:.3g}" for x in column) for column in zip(*best, strict=True)]
        print(f"| {case} | {' | '.join(cells)} |", flush=True)


def main() -> None:
    parts = {"lengths": compare_lengths, "steady": compare_steady}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--other", metavar="FOLDER", help="another version of the package")
    parser.add_argument("--here", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := set(options.parts) - set(parts):
        parser.error(f"got the parts {sorted(unknown)}, expected some of {list(parts)}")
    if options.here:
        print(json.dumps(measure(options.here)))
        return
    for name in options.parts:
        parts[name](options.other)


if __name__ == "__main__":
    main()
