"""Training under bfloat16 autocast, eager, compiled and captured: bench_torch_modes.py [PART …]

Each hyperbolic model runs with default options, and with half precision as `compute_dtype`. The
part "steps" times new models beside their Euclidean twins. The part "text" trains a language model
on the bytes of Python's standard library, and gives its held-out loss and the time of its last
steps, because a trained model can take other paths than a new one. The part "blocks", which runs
only on request, compares the losses of larger models with post-norm and with pre-norm blocks.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

import argparse
import functools
import math
import pathlib
import sys
import sysconfig
import time
from collections.abc import Callable
from typing import Any, NamedTuple

import torch
from bench_torch_cuda import header, milliseconds, row, wait_for_torch
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import twin_models

MODES = "eager", "compiled", "captured"
KINDS = "twin", "default", "half precision"
STRONG_ATTENTION = "with weight 3"  # a further kind: the attention branch starts at this weight
CONVERTED = "hyperbolic attention"  # a further kind: the twin after `to_hyperbolic_attention`


class Training(NamedTuple):
    """A language model's size, and its training."""

    steps: int
    batch: int = 64
    length: int = 512
    width: int = 384
    depth: int = 4
    norm_first: bool = True
    rate: float = 2e-3
    seed: int = 0


LARGER_MODELS = (
    Training(1200, batch=32, length=256, width=768, norm_first=False, rate=6e-4),
    Training(1000, batch=16, length=256, depth=12, norm_first=False, rate=6e-4),
    Training(1200, batch=32, length=256, width=768, rate=6e-4),
)


class LanguageModel(torch.nn.Module):
    """Predicts the next token. The options are those of a transformer block."""

    def __init__(self, is_hyperbolic: bool, shape: tuple[int, ...], **options: Any) -> None:
        super().__init__()
        length, width, depth, words = shape
        block, norm, head = (
            (nn.LorentzTransformerEncoderLayer, nn.LorentzLayerNorm, nn.LorentzMLR)
            if is_hyperbolic
            else (torch.nn.TransformerEncoderLayer, torch.nn.LayerNorm, torch.nn.Linear)
        )
        self.is_hyperbolic, heads = is_hyperbolic, max(width // 64, 1)
        self.words, self.places = (
            torch.nn.Embedding(words, width),
            torch.nn.Embedding(length, width),
        )
        self.blocks = torch.nn.ModuleList(
            block(width, heads, 4 * width, batch_first=True, **options) for _ in range(depth)
        )
        self.norm, self.head = norm(width), head(width, words)

        # PyTorch's block needs the mask beside the flag, and then ignores it.
        device = self.words.weight.device
        future = torch.nn.Transformer.generate_square_subsequent_mask(length, device)
        self.future = None if is_hyperbolic else future

    def forward(self, text: Tensor) -> Tensor:
        """Returns the loss for sequences that have one more token than the model reads."""
        x = 0.1 * (self.words(text[:, :-1]) + self.places.weight)
        x = nn.add_time(x) if self.is_hyperbolic else x
        for block in self.blocks:
            x = block(x, self.future, is_causal=True)
        logits = self.head(self.norm(x))
        return functional.cross_entropy(logits.flatten(0, 1), text[:, 1:].flatten())


def language_model(kind: str, shape: tuple[int, ...], **options: Any) -> LanguageModel:
    model = LanguageModel(kind not in ("twin", CONVERTED), shape, **options)
    if kind == CONVERTED:
        nn.to_hyperbolic_attention(model, curvature=-1.0)
    if kind == "half precision":
        use_half_precision(model)
    if kind == STRONG_ATTENTION:
        for block in model.blocks:
            torch.nn.init.constant_(block.get_parameter("residual1.weight"), 3.0)
    return model


def use_half_precision(model: torch.nn.Module) -> None:
    for layer in model.modules():
        if isinstance(layer, nn.LorentzMultiheadAttention):
            layer.compute_dtype = torch.float16
        elif isinstance(layer, nn.LorentzMLR | nn.HyperbolicHead):
            layer.compute_dtype = torch.bfloat16


def step_of(
    model: Any, loss: Callable[[], Tensor], mode: str, rate: Tensor, clips: bool = False
) -> Callable[[], None]:
    """Returns a step of AdamW. A language model compiles one block, which all others reuse."""
    device = rate.device.type
    is_gpu = device == "cuda"
    optimizer = torch.optim.AdamW(
        model.parameters(), rate, weight_decay=0.1, fused=is_gpu, capturable=is_gpu
    )
    if mode == "compiled":
        torch.compiler.reset()
        backend = "inductor" if is_gpu else "eager"
        compiled = functools.partial(torch.compile, fullgraph=True, backend=backend)
        if isinstance(model, LanguageModel):  # `Module.compile` would skip PyTorch's own layers
            model.blocks = torch.nn.ModuleList(map(compiled, model.blocks))
            model.head = compiled(model.head)
        else:
            loss = compiled(loss)

    def step() -> None:
        optimizer.zero_grad()
        with torch.autocast(device, torch.bfloat16, enabled=is_gpu):
            value = loss()
        value.backward()
        if clips:
            torch.nn.utils.clip_grad_norm_(model.parameters(), 1.0)
        optimizer.step()

    if mode != "captured" or not is_gpu:
        return step
    stream, graph = torch.cuda.Stream(), torch.cuda.CUDAGraph()
    wait_for_torch()
    with torch.cuda.stream(stream):
        step()
    with torch.cuda.graph(graph, stream=stream):
        step()
    return lambda _=step: graph.replay()  # the graph needs the memory that `step` holds


def large_language_model(is_hyperbolic: bool, size: Callable[[int], int]) -> Any:
    """It has GPT-2's size, and default blocks, which have dropout."""
    model = LanguageModel(is_hyperbolic, tuple(map(size, (1024, 768, 12, 32_000))))
    text = torch.randint(size(32_000), (size(8), size(1024) + 1))
    return model, lambda: model(text)


def steps(options: argparse.Namespace) -> None:
    small_head = functools.partial(twin_models.head, shape=(256, 768, 1000))
    models: dict[str, Any] = {"GPT-2's size": large_language_model, "`HyperbolicHead`": small_head}
    header("new model, mode", "twin, ms", "default ÷ twin", "half precision ÷ twin")
    for name, make in models.items():
        for mode in options.modes:
            times = []
            for kind in KINDS:
                torch.manual_seed(0)
                with torch.device(options.device):
                    model, loss = make(kind != "twin", options.size)
                    rate = torch.tensor(1e-4)
                if kind == "half precision":
                    use_half_precision(model)
                step = step_of(model, loss, mode, rate)
                step()
                times.append(1.0 if options.rehearse else milliseconds(step, repeats=3))
            row(f"{name}, {mode}", f"{times[0]:.2f}", *(f"{t / times[0]:.2f}" for t in times[1:]))


def standard_library(device: str) -> tuple[Tensor, Tensor]:
    """Returns the bytes of its top-level modules: 95% for training, and the rest held out."""
    files = sorted(pathlib.Path(sysconfig.get_path("stdlib")).glob("*.py"))
    joined = bytearray(b"".join(file.read_bytes() for file in files))
    codes = torch.frombuffer(joined, dtype=torch.uint8).long().to(device)
    return codes[: len(codes) * 19 // 20], codes[len(codes) * 19 // 20 :]


def loss_of_frequencies() -> float:
    """Returns the held-out loss of predicting each byte by its frequency."""
    known, held_out = standard_library("cpu")
    frequencies = (known.bincount(minlength=256) + 1) / (len(known) + 256)
    return float(-frequencies.log()[held_out].mean())


def trained(
    kind: str, mode: str, training: Training, options: argparse.Namespace
) -> tuple[float, float]:
    """Returns the held-out loss, and the milliseconds of a step in the last tenth of training."""
    known, held_out = standard_library(options.device)
    sizes = training.batch, training.length, training.width, training.depth
    batch, length, width, depth = map(options.size, sizes)
    count = 2 if options.rehearse else training.steps
    torch.manual_seed(training.seed)
    with torch.device(options.device):
        shape = length, width, depth, 256
        model = language_model(kind, shape, norm_first=training.norm_first, dropout=options.dropout)
        rate, window = torch.tensor(0.0), torch.arange(length + 1)
        starts = torch.randint(len(known) - length, (count, batch, 1))

    # A captured step reads its batch and its rate from the same memory each time.
    text, timed = known[starts[0] + window], max(count // 10, 1)
    step, start = step_of(model, lambda: model(text), mode, rate, clips=True), 0.0
    for number in range(count):
        if number == count - timed:
            wait_for_torch()
            start = time.perf_counter()
        decay = 0.55 + 0.45 * math.cos(math.pi * number / count)
        rate.fill_(training.rate * min((number + 1) / 100, decay))
        text.copy_(known[starts[number] + window])
        step()
    wait_for_torch()
    duration = (time.perf_counter() - start) / timed * 1e3

    sequences = held_out.unfold(0, length + 1, (len(held_out) - length - 1) // 128)[:128]
    with torch.no_grad(), torch.compiler.set_stance("force_eager"):
        return model.eval()(sequences).item(), duration


def text(options: argparse.Namespace) -> None:
    header("trained model, mode", "held-out loss", "last steps, ms", "÷ twin")
    row("the frequencies of bytes", f"{loss_of_frequencies():.3f}", "", "")
    for mode in options.modes:
        results = [trained(kind, mode, Training(options.steps), options) for kind in KINDS]
        for kind, (loss, duration) in zip(KINDS, results, strict=True):
            ratio = duration / results[0][1]
            row(f"{kind}, {mode}", f"{loss:.3f}", f"{duration:.1f}", f"{ratio:.2f}")


def blocks(options: argparse.Namespace) -> None:
    header("blocks", "twin", "hyperbolic", STRONG_ATTENTION)
    for training in LARGER_MODELS:
        kinds = "twin", "default", STRONG_ATTENTION
        losses = [trained(kind, "eager", training, options)[0] for kind in kinds]
        order = "pre-norm" if training.norm_first else "post-norm"
        title = f"{training.depth} {order} of width {training.width}"
        row(title, *(f"{loss:.2f}" for loss in losses))


def main() -> None:
    parts = {"steps": steps, "text": text, "blocks": blocks}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=["steps", "text"])
    parser.add_argument("--modes", nargs="+", choices=MODES, default=MODES)
    parser.add_argument("--steps", type=int, default=1000, help="of the training in the part text")
    parser.add_argument("--dropout", type=float, default=0.0, help="of the trained models")
    parser.add_argument("--rehearse", action="store_true", help="tiny inputs, on the CPU")
    options = parser.parse_args()
    options.device, options.size = "cuda", int
    if options.rehearse:
        options.device, options.size = "cpu", lambda n: min(n, 4)
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
