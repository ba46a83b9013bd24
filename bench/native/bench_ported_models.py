"""Times a training step of models that are written once for both libraries, on one thread.

Both use Adam. PyTorch gets the faster of its two layouts of images. Each figure is our least time
divided by eager PyTorch's, from interleaved runs.
"""

# mypy: disable-error-code="import-not-found"

import sys
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np
import torch

import spiraltorch as st

Step = Callable[[], None]
Model = tuple[list[Any], Callable[[Any], Any]]  # the layers, and the function of a batch


def channels_last(lib: Any, x: Any) -> Any:
    return x if lib is st else x.movedim(1, -1)


def unet(lib: Any) -> Model:
    nn = lib.nn

    def block(inputs: int, width: int) -> Any:
        first, second = (
            nn.Conv2d(inputs, width, 3, padding=1),
            nn.Conv2d(width, width, 3, padding=1),
        )
        norms = nn.BatchNorm2d(width), nn.BatchNorm2d(width)
        return nn.Sequential(first, norms[0], nn.ReLU(), second, norms[1], nn.ReLU())

    down = [block(3, 16), block(16, 32), block(32, 64)]
    grow = [nn.ConvTranspose2d(64, 32, 2, stride=2), nn.Upsample(scale_factor=2)]
    up, pool, head = [block(64, 32), block(48, 16)], nn.MaxPool2d(2), nn.Conv2d(16, 4, 1)

    def forward(x: Any) -> Any:
        skips = []
        for layer in down[:-1]:
            skips.append(layer(x))
            x = pool(skips[-1])
        x = down[-1](x)
        for larger, layer in zip(grow, up, strict=True):
            x = layer(lib.cat([skips.pop(), larger(x)], -1 if lib is st else 1))
        return channels_last(lib, head(x))

    return [*down, *grow, *up, head], forward


def convolutions(lib: Any) -> Model:
    nn = lib.nn
    sizes = (8, 32, 7), (32, 64, 5), (64, 64, 3)
    pairs = [(nn.Conv1d(*own, padding="same"), nn.ReLU()) for own in sizes]
    body, head = nn.Sequential(*(x for pair in pairs for x in pair)), nn.Linear(64, 4)
    return [body, head], lambda x: head(channels_last(lib, body(x)).mean(1))


def recurrent(name: str, width: int, lib: Any) -> Model:
    body, head = getattr(lib.nn, name)(16, width, batch_first=True), lib.nn.Linear(width, 4)
    return [body, head], lambda x: head(body(x)[0][:, -1])


def gpt(lib: Any, width: int = 128, heads: int = 4, length: int = 64) -> Model:
    nn = lib.nn

    def block() -> list[Any]:
        wide = nn.Linear(width, 4 * width), nn.GELU(), nn.Linear(4 * width, width)
        feed_forward = nn.Sequential(nn.LayerNorm(width), *wide)
        return [
            nn.LayerNorm(width),
            nn.Linear(width, 3 * width),
            nn.Linear(width, width),
            feed_forward,
        ]

    tokens, places = nn.Embedding(100, width), nn.Embedding(length, width)
    blocks, head = [block(), block()], nn.Sequential(nn.LayerNorm(width), nn.Linear(width, 100))
    is_later = lib.tril(lib.ones(length, length)) == 0

    def forward(ids: Any) -> Any:
        x = tokens(ids) + places(lib.arange(length))
        for norm, project, merge, feed_forward in blocks:
            parts = project(norm(x)).split(width, 2)
            q, k, v = (a.view(len(x), length, heads, -1).transpose(1, 2) for a in parts)
            scores = q @ k.transpose(-2, -1) * (width // heads) ** -0.5
            mixed = scores.masked_fill(is_later, -np.inf).softmax(-1) @ v
            x = x + merge(mixed.transpose(1, 2).contiguous().view(x.shape))
            x = x + feed_forward(x)
        return head(x)

    return [tokens, places, head, *(x for own in blocks for x in own)], forward


# Each model with the shapes of its input and of its classes.
CASES: dict[str, tuple[Callable[[Any], Model], tuple[int, ...], tuple[int, ...]]] = {
    "U-Net": (unet, (8, 48, 48, 3), (8, 48, 48)),
    "Conv1d": (convolutions, (32, 200, 8), (32,)),
    **{
        f"{name}, width {width}": (partial(recurrent, name, width), (64, 50, 16), (64,))
        for name in ("LSTM", "GRU")
        for width in (32, 256)
    },
    "GPT": (gpt, (16, 64), (16, 64)),
}


def step_of(lib: Any, make: Callable[[Any], Model], x: Any, classes: np.ndarray) -> Step:
    layers, forward = make(lib)
    optimizer = lib.optim.Adam([p for layer in layers for p in layer.parameters()])
    target = lib.tensor(classes.ravel(), dtype=lib.long)

    def step() -> None:
        optimizer.zero_grad()
        lib.nn.functional.cross_entropy(forward(x).flatten(0, -2), target).backward()
        optimizer.step()

    return step


def seconds(step: Step) -> float:
    start = time.thread_time()
    step()
    return time.thread_time() - start


def main() -> None:
    torch.set_num_threads(1)
    st.set_num_threads(1)
    rng = np.random.default_rng(0)
    for name in sys.argv[1:] or CASES:
        make, shape, labels = CASES[name]
        x = rng.integers(100, size=shape) if make is gpt else rng.normal(size=shape).astype("f")
        layouts = [torch.tensor(x)]
        if make in (unet, convolutions):
            layouts = [layouts[0].movedim(-1, 1), layouts[0].movedim(-1, 1).contiguous()]
        inputs = [(st, st.IndexTensor(x) if make is gpt else st.tensor(x))]
        inputs += [(torch, layout) for layout in layouts]

        classes = rng.integers(4, size=labels)
        steps = [step_of(lib, make, batch, classes) for lib, batch in inputs]
        ours, *theirs = np.min([[seconds(step) for step in steps] for _ in range(10)], axis=0)
        print(
            f"{name:18}{1000 * ours:8.1f} ms{1000 * min(theirs):8.1f} ms{ours / min(theirs):7.2f}"
        )


if __name__ == "__main__":
    main()
