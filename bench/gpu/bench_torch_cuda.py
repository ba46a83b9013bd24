"""SpiralTorch on PyTorch's CUDA tensors, beside its peers: bench_torch_cuda.py [PART …]

Parts: topk (beside torch.topk), geoopt (one model with either library's imports), encoder (beside
sentence-transformers in float32), transformer (a training step beside eager PyTorch), lorentz (both
passes of a Lorentz transformer layer beside its Euclidean twin), models (training steps of whole
hyperbolic models beside their twins) and matmul (WebGPU beside PyTorch in float32). Times are wall
times and include the calls' overhead.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import argparse
import csv
import itertools
import math
import pathlib
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import torch

import spiraltorch as st
import spiraltorch.torch as hyperbolic

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "native"))
import bench_transformer
import twin_models
from timing import least_times

ROOT = pathlib.Path(__file__).resolve().parents[2]
SELECTIONS = (  # rows, columns, k
    (64, 65_536, 128),
    (1_024, 65_536, 32),
    (1, 10_000_000, 100),
    (4_096, 4_096, 64),
    (1_000, 100_000, 256),
    (16, 1_000_000, 2_048),
    (100_000, 128, 8),
    (32, 151_936, 50),  # a language model's logits
    (256, 50_257, 5_000),
    (1, 151_936, 50),
    (8_192, 256, 8),  # a mixture of experts' router
)
PRODUCTS = ((512, 512, 512), (1024, 1024, 1024), (4096, 4096, 4096), (65_536, 512, 10))
LAYERS = (  # sequences, tokens, dropout, and whether under bfloat16 autocast
    (64, 128, 0.1, False),
    (64, 128, 0.0, False),
    (8, 1024, 0.0, False),
    (64, 128, 0.0, True),
)
MINILM = {  # the shape of sentence-transformers/all-MiniLM-L6-v2
    "vocab_size": 30_522,
    "hidden_size": 384,
    "num_hidden_layers": 6,
    "num_attention_heads": 12,
    "intermediate_size": 1536,
}


def wait_for_torch(_: object = None) -> None:
    if torch.cuda.is_available():
        torch.cuda.synchronize()


def milliseconds(
    call: Callable[[], Any], repeats: int = 10, wait: Callable[[Any], object] = wait_for_torch
) -> float:
    """The median of rounds that last 0.3 s together. `wait` gets each round's last result."""
    times: list[float] = []
    while len(times) < 5 or (len(times) < 200 and sum(times[2:]) * repeats < 300):
        wait(call())
        start = time.perf_counter()
        for _ in range(repeats - 1):
            call()
        wait(call())
        times.append((time.perf_counter() - start) / repeats * 1e3)
    return statistics.median(times[2:])


def header(*titles: str) -> None:
    print(f"| {' | '.join(titles)} |\n|---|{'--:|' * (len(titles) - 1)}")


def row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def selection_time(select: Callable[..., Any], copies: list[torch.Tensor], k: int) -> float:
    inputs = itertools.cycle(copies)
    return milliseconds(lambda: select(next(inputs), k), repeats=50)


def topk(options: argparse.Namespace) -> None:
    """Copies of the input take turns, 256 MiB at least, so that no call finds it in a cache."""
    titles = ("`torch.topk`, µs", "ours", "×")
    header("rows × columns, k", "MB in float32", *titles, "bfloat16: " + titles[0], *titles[1:])
    for rows, cols, k in SELECTIONS[-1:] if options.rehearse else SELECTIONS:
        cells = []
        for dtype in (torch.float32, torch.bfloat16):
            x = torch.randn(rows // options.shrink, cols, device=options.device).to(dtype)
            found = hyperbolic.topk(x, k)
            assert torch.equal(found.values, torch.topk(x, k).values)
            assert torch.equal(found.values, x.gather(1, found.indices))
            copies = [x.clone() for _ in range(math.ceil(2**28 / options.shrink / x.nbytes))]
            peer, ours = (selection_time(f, copies, k) for f in (torch.topk, hyperbolic.topk))
            cells += [f"{1e3 * peer:.1f}", f"{1e3 * ours:.1f}", f"{peer / ours:.1f}"]
        row(f"{rows:,} × {cols:,}, {k:,}", f"{4e-6 * rows * cols:.0f}", *cells)


def classifier(geoopt: Any, rows: int, learnable: bool, device: str) -> Callable[[], torch.Tensor]:
    """A training step of two Möbius layers and prototypes, written for geoopt."""
    torch.manual_seed(0)
    ball = geoopt.PoincareBall(c=1.0, learnable=learnable)
    model = torch.nn.Module()
    model.ball = ball
    model.weights = torch.nn.ParameterList(torch.randn(32, n) / n**0.5 for n in (64, 32))
    model.biases = torch.nn.ParameterList(
        geoopt.ManifoldParameter(torch.zeros(32), manifold=ball) for _ in range(2)
    )
    model.prototypes = geoopt.ManifoldParameter(torch.randn(10, 32) * 0.02, manifold=ball)
    model.to(device)
    classes = torch.randint(10, (rows,))
    inputs = ((torch.randn(10, 64)[classes] + 4 * torch.randn(rows, 64)) * 0.02).to(device)
    classes = classes.to(device)
    optimizer = geoopt.optim.RiemannianAdam(model.parameters(), lr=3e-3, stabilize=10)

    def step() -> torch.Tensor:
        optimizer.zero_grad()
        x = ball.expmap0(inputs)
        for weight, bias in zip(model.weights, model.biases, strict=True):
            x = ball.mobius_add(ball.mobius_matvec(weight, x), bias)
            x = ball.expmap0(torch.tanh(ball.logmap0(x)))
        loss = torch.nn.functional.cross_entropy(-ball.dist(x[:, None], model.prototypes), classes)
        loss.backward()
        optimizer.step()
        return loss.detach()

    return step


def geoopt(options: argparse.Namespace) -> None:
    import geoopt as peer

    from spiraltorch.torch import geoopt as ours

    header("batch, curvature", "geoopt, ms", "loss", "ours, ms", "loss", "×")
    for rows, learnable in ((256, False), (65_536, False), (256, True)):
        cells, times = [], []
        for library in (peer, ours):
            step = classifier(library, rows // options.shrink, learnable, options.device)
            losses = [step() for _ in range(100)]
            times.append(milliseconds(step))
            cells += [f"{times[-1]:.2f}", f"{losses[0].item():.4f} → {losses[-1].item():.4f}"]
        kind = "learned" if learnable else "fixed"
        row(f"{rows:,}, {kind}", *cells, f"{times[0] / times[1]:.1f}")


def texts_per_second(encode: Callable[[list[str]], Any], texts: list[str]) -> float:
    (seconds,) = least_times([lambda: encode(texts)], 3, clock=time.perf_counter)
    return len(texts) / seconds


def write_random_minilm(folder: pathlib.Path, names: list[str]) -> None:
    """A model of MiniLM's shape with random weights, whose tokens are the words of the names."""
    from sentence_transformers import SentenceTransformer, models
    from transformers import BertConfig, BertModel, BertTokenizerFast

    words = {word for name in names for word in re.findall(r"\w+|\S", name.lower())}
    tokens = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", ",", *sorted(words - {","})]
    bert = folder / "bert"
    BertModel(BertConfig(**MINILM)).save_pretrained(bert)
    (bert / "vocab.txt").write_text("\n".join(tokens) + "\n", encoding="utf-8")
    BertTokenizerFast.from_pretrained(bert).save_pretrained(bert)
    parts = [models.Transformer(str(bert), max_seq_length=256), models.Pooling(384)]
    SentenceTransformer(modules=[*parts, models.Normalize()], device="cpu").save(str(folder))


def encoder(options: argparse.Namespace) -> None:
    from sentence_transformers import SentenceTransformer

    with open(ROOT / "examples" / "products.csv", encoding="utf-8") as file:
        products = [record["name"] for record in csv.DictReader(file)]
    with tempfile.TemporaryDirectory() as folder:
        if options.model is None:
            write_random_minilm(pathlib.Path(folder), products)
        ours = st.semantic.SentenceEncoder(options.model or folder, device=options.device)
        peer = SentenceTransformer(options.model or folder, device=options.device)
    names = itertools.cycle(products)
    header("tokens", "sentence-transformers, texts/s", "ours", "×", "largest difference")
    for count, parts in ((20_000, 1), (4_000, 20)):
        texts = [", ".join(itertools.islice(names, parts)) for _ in range(count // options.shrink)]
        sample = texts[:200]
        tokens = statistics.mean(len(ours.tokenize(text)) for text in sample)
        error = abs(ours.encode(sample).numpy() - peer.encode(sample)).max()
        assert error < 1e-4
        theirs = max(
            texts_per_second(lambda some, n=n: peer.encode(some, batch_size=n), texts)
            for n in (256, 2_048)
        )
        mine = texts_per_second(ours.encode, texts)
        row(
            f"{tokens:.0f}",
            f"{theirs:,.0f}",
            f"{mine:,.0f}",
            f"{mine / theirs:.2f}",
            f"{error:.1e}",
        )


def transformer(options: argparse.Namespace) -> None:
    header("(sequences, tokens, columns), mask", "eager PyTorch, ms", "ours", "×")
    for shape in [(2, 4, 8)] if options.rehearse else bench_transformer.SHAPES:
        for causal in (False, True):
            steps = bench_transformer.steps(shape, causal, options.device)
            ours, peer = (milliseconds(step, wait=lambda loss: loss.item()) for step in steps)
            name = f"{shape}, {'causal' if causal else 'none'}"
            row(name, f"{peer:.2f}", f"{ours:.2f}", f"{peer / ours:.2f}")


def both_passes(layer: Any, x: torch.Tensor, is_half: bool) -> Callable[[], Any]:
    leaves, grad_output = [x.requires_grad_(), *layer.parameters()], torch.randn_like(x)

    def step() -> Any:
        with torch.autocast(x.device.type, torch.bfloat16, enabled=is_half):
            result = layer(x)
        return torch.autograd.grad(result, leaves, grad_output.to(result.dtype))

    return step


def lorentz(options: argparse.Namespace) -> None:
    """The layers have 8 heads and a width of 512."""
    kinds = torch.nn.TransformerEncoderLayer, hyperbolic.nn.LorentzTransformerEncoderLayer
    titles = "twin, ms", "Lorentz", "ratio"
    header("sequences × tokens, dropout", *titles, "compiled: " + titles[0], *titles[1:])
    for sequences, tokens, dropout, is_half in [(2, 4, 0.1, False)] if options.rehearse else LAYERS:
        layers = [kind(512, 8, dropout=dropout, batch_first=True) for kind in kinds]
        layers = [layer.to(options.device) for layer in layers]
        x = torch.randn(sequences, tokens, 512, device=options.device)
        inputs, cells = (x, hyperbolic.nn.add_time(x)), []
        torch.compiler.reset()
        for pair in (layers, [torch.compile(layer, fullgraph=True) for layer in layers]):
            steps = [both_passes(*each, is_half) for each in zip(pair, inputs, strict=True)]
            twin, ours = map(milliseconds, steps)
            cells += [f"{twin:.2f}", f"{ours:.2f}", f"{ours / twin:.2f}"]
        row(f"{sequences} × {tokens:,}, {dropout:g}{', bfloat16' * is_half}", *cells)


def kernels_and_bytes(step: Callable[[], Any]) -> tuple[int, int]:
    """Returns the kernels that a step launches, and its peak memory. Both are 1 without a GPU."""
    if not torch.cuda.is_available():
        return 1, 1
    torch.cuda.reset_peak_memory_stats()
    with torch.profiler.profile(activities=[torch.profiler.ProfilerActivity.CUDA]) as profile:
        step()
        torch.cuda.synchronize()
    names = [event.name for event in profile.events() if event.device_type.name == "CUDA"]
    kernels = sum(not name.startswith(("Memcpy", "Memset", "Optimizer.")) for name in names)
    return kernels, torch.cuda.max_memory_allocated()


def models(options: argparse.Namespace) -> None:
    """All steps are timed before any is profiled, because a profiler slows later launches."""
    cases = list(itertools.product(twin_models.MODELS, (False, True)))

    def measured(
        measure: Callable[[Callable[[], Any]], Any], name: str, is_half: bool
    ) -> list[Any]:
        found = []
        for is_hyperbolic in (False, True):
            step = twin_models.step_of(name, is_hyperbolic, is_half, options.device)
            step()
            found.append(measure(step))
            del step
        return found

    def duration(step: Callable[[], Any]) -> float:
        return milliseconds(step, repeats=3)

    times = [measured((lambda _: 1.0) if options.rehearse else duration, *case) for case in cases]
    header(
        "model", "twin, ms", "hyperbolic", "ratio", "kernels: twin", "hyperbolic", "memory ratio"
    )
    for (name, is_half), (twin, ours) in zip(cases, times, strict=True):
        kernels, sizes = zip(*measured(kernels_and_bytes, name, is_half), strict=True)
        cells = f"{twin:.2f}", f"{ours:.2f}", f"{ours / twin:.2f}", *map(str, kernels)
        row(f"{name}, {'bfloat16' if is_half else 'float32'}", *cells, f"{sizes[1] / sizes[0]:.2f}")


def matmul(options: argparse.Namespace) -> None:
    torch.backends.cuda.matmul.allow_tf32 = False
    header("m × k × n", "PyTorch, ms", "WebGPU, ms", "×")
    for shape in [(16, 16, 16)] if options.rehearse else PRODUCTS:
        operands = torch.randn(shape[:2]), torch.randn(shape[1:])
        a, b = (x.to(options.device) for x in operands)
        c, d = (st.Tensor(x, device="wgpu") for x in operands)
        torch.testing.assert_close(torch.tensor((c @ d).numpy()), (a @ b).cpu(), rtol=0, atol=1e-2)
        peer = milliseconds(lambda a=a, b=b: a @ b, repeats=50)
        ours = milliseconds(
            lambda c=c, d=d: c @ d, repeats=50, wait=lambda last: last[:1, :1].item()
        )
        row(" × ".join(f"{n:,}" for n in shape), f"{peer:.4f}", f"{ours:.4f}", f"{peer / ours:.2f}")


def main() -> None:
    functions = topk, geoopt, encoder, transformer, lorentz, models, matmul
    parts = {function.__name__: function for function in functions}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--model", help="by default MiniLM's shape with random weights")
    parser.add_argument("--rehearse", action="store_true", help="tiny inputs, on the CPU")
    options = parser.parse_args()
    options.device, options.shrink = ("cpu", 128) if options.rehearse else ("cuda", 1)
    st.set_strict(True)
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
