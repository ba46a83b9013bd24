"""Image layers, convolutional networks and texts of unequal length, beside PyTorch.

    python bench/native/bench_images_and_texts.py [layers] [steps] [memory] [--device cuda]

A layer's time is that of its forward and backward pass. A step is a trainer's default step here,
and SGD with momentum in PyTorch, whose images have their channels last. PyTorch pads each batch of
texts to its longest one. Both libraries multiply in float32. They take turns, and the best round
counts. One CPU thread is measured in CPU time, and everything else in wall time.
"""

# mypy: disable-error-code="import-not-found, misc"

import argparse
import pathlib
import resource
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

import torch

import spiraltorch as st
from spiraltorch import nn

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times, mean_time

Step = Callable[[], Any]
Shape = tuple[int, int, int]

# The name of a layer, its arguments, the number of images, and their shape.
LAYERS: list[tuple[str, tuple[int, ...], int, Shape]] = [
    ("Conv2d", (4, 8, 3, 1, 1), 8, (8, 8, 4)),
    ("Conv2d", (3, 64, 7, 2, 3), 8, (112, 112, 3)),
    ("Conv2d", (24, 40, 5, 1, 2), 16, (20, 20, 24)),
    ("Conv2d", (64, 128, 3, 2, 1), 16, (28, 28, 64)),
    ("Conv2d", (256, 64, 1), 16, (14, 14, 256)),
    ("Conv2d", (256, 256, 3, 1, 1), 16, (7, 7, 256)),
    ("Conv2d", (256, 256, 3, 1, 1), 64, (2, 2, 256)),
    ("Conv2d", (96, 96, 3, 1, 1, 1, 96), 16, (14, 14, 96)),
    ("MaxPool2d", (2,), 8, (8, 8, 4)),
    ("MaxPool2d", (3, 2, 1), 16, (56, 56, 64)),
    ("AvgPool2d", (2,), 16, (28, 28, 128)),
    ("GlobalAvgPool2d", (), 32, (7, 7, 512)),
    ("BatchNorm", (4,), 8, (8, 8, 4)),
    ("BatchNorm", (64,), 32, (28, 28, 64)),
]
TWINS = {
    "BatchNorm": torch.nn.BatchNorm2d,
    "GlobalAvgPool2d": lambda: torch.nn.AdaptiveAvgPool2d(1),
}


def images(count: int, shape: Shape, device: str) -> tuple[st.Tensor, torch.Tensor]:
    """Returns the same random images for both libraries."""
    theirs = torch.randn(count, *shape)
    ours = st.Tensor(theirs.clone()).to(device)
    return ours, theirs.to(device).permute(0, 3, 1, 2)


def layer_passes(case: tuple[str, tuple[int, ...], int, Shape], device: str) -> list[Step]:
    name, arguments, count, shape = case
    ours = getattr(nn, name)(*arguments, input_shape=shape)
    st.SpiralSession(device=device, strict=True).prepare_module(ours)
    for parameter in ours.parameters():
        parameter.detach_tape()
    twin: Any = TWINS.get(name) or getattr(torch.nn, name)
    theirs = twin(*arguments).to(device, memory_format=torch.channels_last)
    x, tx = images(count, shape, device)
    g, tg = images(count, ours.output_shape, device)
    g = g.reshape(ours(x).shape)  # a global pool has no axes for its one pixel
    tx.requires_grad_()

    def our_pass() -> st.Tensor:
        ours.zero_grad()
        return ours.backward(x, g)  # type: ignore[no-any-return]

    return [our_pass, lambda: torch.autograd.grad(theirs(tx), [tx, *theirs.parameters()], tg)[0]]


class Block(nn.Module):
    """A block of a ResNet (He et al. 2016)."""

    def __init__(self, inputs: int, channels: int, stride: int) -> None:
        super().__init__()
        first = nn.Conv2d(inputs, channels, 3, stride, 1, bias=False)
        second = nn.Conv2d(channels, channels, 3, 1, 1, bias=False)
        self.body = nn.Sequential(first, nn.BatchNorm(channels), nn.ReLU(), second)
        self.body.append(nn.BatchNorm(channels))
        self.shortcut = nn.Sequential()
        if stride > 1:
            projection = nn.Conv2d(inputs, channels, 1, stride, bias=False)
            self.shortcut = nn.Sequential(projection, nn.BatchNorm(channels))

    def forward(self, x: st.Tensor) -> st.Tensor:
        return (self.body(x) + self.shortcut(x)).relu()


class TheirBlock(torch.nn.Module):
    def __init__(self, inputs: int, channels: int, stride: int) -> None:
        super().__init__()
        conv, norm = torch.nn.Conv2d, torch.nn.BatchNorm2d
        first = conv(inputs, channels, 3, stride, 1, bias=False), norm(channels)
        second = conv(channels, channels, 3, 1, 1, bias=False), norm(channels)
        self.body = torch.nn.Sequential(*first, torch.nn.ReLU(inplace=True), *second)
        projection = conv(inputs, channels, 1, stride, bias=False), norm(channels)
        self.shortcut = torch.nn.Sequential(*projection if stride > 1 else ())

    def forward(self, x: torch.Tensor) -> torch.Tensor:
        return self.body(x).add_(self.shortcut(x)).relu_()


def resnets() -> tuple[nn.Module, torch.nn.Module, int, Shape]:
    stem = nn.Conv2d(3, 16, 3, 1, 1, bias=False)
    ours = nn.Sequential(stem, nn.BatchNorm(16), nn.ReLU())
    theirs = [torch.nn.Conv2d(3, 16, 3, 1, 1, bias=False), torch.nn.BatchNorm2d(16)]
    theirs.append(torch.nn.ReLU(inplace=True))
    inputs = 16
    for channels in (16, 16, 16, 32, 32, 32, 64, 64, 64):
        ours.append(Block(inputs, channels, channels // inputs))
        theirs.append(TheirBlock(inputs, channels, channels // inputs))
        inputs = channels
    ours.append(nn.GlobalAvgPool2d()).append(nn.Linear(64, 10))
    theirs += [torch.nn.AdaptiveAvgPool2d(1), torch.nn.Flatten(), torch.nn.Linear(64, 10)]
    return ours, torch.nn.Sequential(*theirs), 128, (32, 32, 3)


def two_convolutions() -> tuple[nn.Module, torch.nn.Module, int, Shape]:
    """The network of examples/fashion.py. PyTorch's ends in a `Linear`, its cheapest head."""
    ours = nn.Sequential(
        nn.Conv2d(1, 32, 3, 1, 1, input_shape=(28, 28)), nn.ReLU(), nn.MaxPool2d(2)
    )
    for layer in (nn.Conv2d(32, 64, 3, 1, 1), nn.ReLU(), nn.MaxPool2d(2)):
        ours.append(layer)
    theirs = []
    for channels in ((1, 32), (32, 64)):
        theirs += [torch.nn.Conv2d(*channels, 3, 1, 1), torch.nn.ReLU(True), torch.nn.MaxPool2d(2)]
    theirs += [torch.nn.Flatten(), torch.nn.Linear(ours.output_dim, 10)]
    ours.append(nn.HyperbolicHead(ours.output_dim, 10))
    return ours, torch.nn.Sequential(*theirs), 64, (28, 28, 1)


def training(
    ours: nn.Module, batches: Any, theirs: torch.nn.Module, padded: Any, device: str
) -> list[Step]:
    """Returns an epoch of each library. `padded` has each batch's arguments and classes."""
    session = st.SpiralSession(device=device, strict=True)
    session.prepare_module(ours)
    trainer, loss = session.trainer(), nn.CrossEntropy()
    optimizer = torch.optim.SGD(theirs.parameters(), lr=0.01, momentum=0.9)

    def their_epoch() -> None:
        for arguments, classes in padded:
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(theirs(*arguments), classes).backward()
            optimizer.step()

    return [lambda: session.train_epoch(trainer, ours, loss, batches), their_epoch]


def image_steps(make: Callable[[], Any], device: str) -> list[Step]:
    ours, theirs, count, shape = make()
    (x, tx), classes = images(count, shape, device), torch.arange(count) % 10
    theirs.to(device, memory_format=torch.channels_last)
    batches = [(x, st.Tensor(classes.float()).to(device))]
    return training(ours, batches, theirs, [((tx,), classes.to(device))], device)


class TheirTransformer(torch.nn.Module):
    def __init__(self, dim: int) -> None:
        super().__init__()
        self.table, self.head = torch.nn.Embedding(1000, dim), torch.nn.Linear(dim, 10)
        self.positions = torch.nn.Parameter(torch.randn(256, dim))
        layer = torch.nn.TransformerEncoderLayer
        self.blocks = torch.nn.ModuleList(
            layer(dim, 4, 4 * dim, 0.0, batch_first=True) for _ in "12"
        )

    def forward(self, ids: torch.Tensor, is_padding: torch.Tensor) -> Any:
        x = self.table(ids) + self.positions[: ids.shape[1]]
        for block in self.blocks:
            x = block(x, src_key_padding_mask=is_padding)
        return self.head((x * ~is_padding[..., None]).sum(1) / (~is_padding).sum(1, keepdim=True))


def text_steps(device: str, dim: int = 128) -> list[Step]:
    """Four batches of 32 texts, whose lengths are log-normal, as those of sentences are."""
    lengths = (3 + 0.6 * torch.randn(128)).exp().clamp(2, 256).long().tolist()
    texts = [torch.randint(1, 1000, (length,)) for length in lengths]
    samples = [(st.Tensor(ids[:, None].float()), i % 10) for i, ids in enumerate(texts)]
    body = [nn.Embedding(1000, dim), nn.LearnedPositions(256, dim)]
    blocks = [nn.TransformerBlock(dim, 4) for _ in "12"]
    ours = nn.Sequential(*body, *blocks, nn.MeanPooling(), nn.Linear(dim, 10))
    padded = []
    for first in range(0, len(texts), 32):
        ids = torch.nn.utils.rnn.pad_sequence(texts[first : first + 32], batch_first=True).to(
            device
        )
        padded.append(((ids, ids == 0), torch.arange(first, first + 32, device=device) % 10))
    batches = st.dataset.from_vec(samples).batched(32)
    return training(ours, batches, TheirTransformer(dim).to(device), padded, device)


def cases(parts: list[str], device: str) -> Iterator[tuple[str, list[Step]]]:
    for case in LAYERS if "layers" in parts else ():
        yield f"`{case[0]}{case[1]}` on {case[2]} × {case[3]}", layer_passes(case, device)
    if "steps" in parts:
        yield "a step of two convolutions", image_steps(two_convolutions, device)
        yield "a step of a ResNet-20", image_steps(resnets, device)
        yield "four steps of a transformer on texts", text_steps(device)


def print_times(parts: list[str], device: str, threads: int) -> None:
    st.set_num_threads(threads)
    torch.set_num_threads(threads)

    def clock() -> float:
        if device == "cuda":
            torch.cuda.synchronize()
        return time.process_time() if (device, threads) == ("cpu", 1) else time.perf_counter()

    print(f"\n| {device}, {threads} thread(s) | SpiralTorch, ms | PyTorch, ms | ratio |")
    print("|---|--:|--:|--:|")
    for name, both in cases(parts, device):
        least_times(both, 1)
        repeats = max(1, int(0.02 / mean_time(both[1], clock=clock)))
        ours, theirs = least_times(both, 5, repeats=repeats, clock=clock)
        print(
            f"| {name} | {1e3 * ours:.3g} | {1e3 * theirs:.3g} | {ours / theirs:.2f} |", flush=True
        )


def print_added_memory(side: int) -> None:
    """Prints the MiB that three steps of the ResNet add to the peak of a new process."""
    step = image_steps(resnets, "cpu")[side]
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    for _ in range(3):
        step()
    print((resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before) // 1024)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=["memory", "layers", "steps"])
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--threads", type=int, nargs="+", default=[1, 2])
    parser.add_argument("--memory-of", type=int, help=argparse.SUPPRESS)
    options = parser.parse_args()
    torch.manual_seed(0)
    torch.backends.cudnn.allow_tf32 = False
    if options.memory_of is not None:
        print_added_memory(options.memory_of)
        return

    # A child inherits its parent's peak, so these run first.
    if "memory" in options.parts and options.device == "cpu":
        command = [sys.executable, __file__, "--memory-of"]
        ours, theirs = (int(subprocess.check_output([*command, side])) for side in "01")
        print(f"Training a ResNet-20 adds {ours} MiB, and {theirs} in PyTorch: {ours / theirs:.2f}")
    for threads in options.threads if options.device == "cpu" else options.threads[-1:]:
        print_times(options.parts, options.device, threads)


if __name__ == "__main__":
    main()
