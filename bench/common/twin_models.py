"""The models that `bench_torch_cuda.py models` trains, each with its Euclidean twin.

A function of `MODELS` gets whether the model is hyperbolic, and a function that shrinks sizes for a
rehearsal. It returns the module, and a function that computes the loss of one fixed batch.
"""

# mypy: disable-error-code="import-not-found, misc"

import functools
import itertools
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor
from torch.nn import functional
from torch_twins import Pixels, convolution_block

from spiraltorch.torch import Lorentz, nn

Size = Callable[[int], int]
Model = tuple[torch.nn.Module, Callable[[], Tensor]]


def language_model(is_hyperbolic: bool, size: Size, shape: tuple[int, ...]) -> Model:
    """`shape` has the sequences, the tokens, the width, the number of blocks and the words."""
    sequences, length, width, depth, words = map(size, shape)
    kind = nn.LorentzTransformerEncoderLayer if is_hyperbolic else torch.nn.TransformerEncoderLayer
    options: dict[str, Any] = {"batch_first": True, "norm_first": True}
    heads = max(width // 64, 1)
    blocks = [kind(width, heads, 4 * width, 0.0, "gelu", **options) for _ in range(depth)]
    table, positions = torch.nn.Embedding(words, width), torch.nn.Embedding(length, width)
    norm = (nn.LorentzLayerNorm if is_hyperbolic else torch.nn.LayerNorm)(width)
    head = (nn.LorentzMLR if is_hyperbolic else torch.nn.Linear)(width, words)
    text = torch.randint(words, (sequences, length + 1))
    future = torch.nn.Transformer.generate_square_subsequent_mask(length, text.device)

    def loss() -> Tensor:
        x = 0.1 * (table(text[:, :-1]) + positions.weight)
        x = nn.add_time(x) if is_hyperbolic else x
        for block in blocks:  # PyTorch's block needs the mask beside the flag, and then ignores it
            x = block(x, None if is_hyperbolic else future, is_causal=True)
        return functional.cross_entropy(head(norm(x)).flatten(0, 1), text[:, 1:].flatten())

    return torch.nn.ModuleList([table, positions, *blocks, norm, head]), loss


def classifier(layers: list[Any], x: Tensor, classes: int) -> Model:
    model, labels = torch.nn.Sequential(*layers), torch.randint(classes, (len(x),))
    return model, lambda: functional.cross_entropy(model(x), labels)


def features(is_points: bool, rows: int, width: int) -> Tensor:
    """Returns inputs that need a gradient, like those from an encoder."""
    x = torch.randn(rows, width)
    return (nn.add_time(x) if is_points else x).requires_grad_()


def head(is_hyperbolic: bool, size: Size, shape: tuple[int, ...]) -> Model:
    rows, width, classes = map(size, shape)
    layer = (nn.HyperbolicHead if is_hyperbolic else torch.nn.Linear)(width, classes)
    return classifier([layer], features(False, rows, width), classes)


def regression(is_hyperbolic: bool, size: Size) -> Model:
    rows, width, classes = map(size, (16_384, 768, 32_000))
    layer = (nn.LorentzMLR if is_hyperbolic else torch.nn.Linear)(width, classes)
    return classifier([layer], features(is_hyperbolic, rows, width), classes)


def wide_layers(is_hyperbolic: bool, size: Size) -> Model:
    rows, width, hidden = map(size, (8192, 768, 3072))
    layers: list[Any] = [
        torch.nn.Linear(width, hidden),
        torch.nn.ReLU(),
        torch.nn.Linear(hidden, width),
    ]
    if is_hyperbolic:
        layers = [
            nn.LorentzLinear(width, hidden, activation=torch.relu),
            nn.LorentzLinear(hidden, width),
        ]
    model, x = torch.nn.Sequential(*layers), features(is_hyperbolic, rows, width)
    return model, lambda: model(x).mean()


def perceptron(is_hyperbolic: bool, size: Size) -> Model:
    rows, width = size(256), size(512)
    kinds = (
        (nn.LorentzLinear, nn.LorentzActivation)
        if is_hyperbolic
        else (torch.nn.Linear, torch.nn.ReLU)
    )
    body = [layer for _ in range(2) for layer in (kinds[0](width, width), kinds[1]())]
    last = nn.LorentzMLR(width, 10, logit_scale=10) if is_hyperbolic else torch.nn.Linear(width, 10)
    x = torch.randn(rows, width) / 10
    return classifier([*body, last], nn.add_time(x) if is_hyperbolic else x, 10)


def convolutions(is_hyperbolic: bool, size: Size) -> Model:
    widths, body = (3, size(32), size(64), size(128)), []
    for inputs, outputs in itertools.pairwise(widths):
        pool = (nn.LorentzAvgPool2d if is_hyperbolic else torch.nn.AvgPool2d)(2)
        body += [convolution_block(is_hyperbolic, inputs, outputs), pool]
    if is_hyperbolic:
        layers = [Pixels(), *body, nn.LorentzGlobalAvgPool2d(), nn.LorentzMLR(widths[-1], 10)]
    else:
        average = torch.nn.AdaptiveAvgPool2d(1), torch.nn.Flatten()
        layers = [*body, *average, torch.nn.Linear(widths[-1], 10)]
    return classifier(layers, torch.randn(size(128), 3, 32, 32), 10)


def two_towers(is_hyperbolic: bool, size: Size) -> Model:
    rows, width, dim = map(size, (2048, 768, 512))
    towers = torch.nn.ModuleList(torch.nn.Linear(width, dim) for _ in range(2))
    inputs, labels, space = torch.randn(2, rows, width).unbind(), torch.arange(rows), Lorentz()

    def loss() -> Tensor:
        u, v = (tower(x) for tower, x in zip(towers, inputs, strict=True))
        if is_hyperbolic:
            scores = -10 * space.dist_matrix(nn.add_time(u * dim**-0.5), nn.add_time(v * dim**-0.5))
        else:
            scores = 10 * functional.normalize(u) @ functional.normalize(v).T
        return functional.cross_entropy(scores, labels) + functional.cross_entropy(scores.T, labels)

    return towers, loss


def distances(is_hyperbolic: bool, size: Size) -> Model:
    """The twin is the plain formula, which is inaccurate for close points."""
    rows, dim, space = size(2048), size(512), Lorentz()
    tables = torch.nn.ParameterList(torch.randn(rows, dim) * dim**-0.5 for _ in range(2))

    def loss() -> Tensor:
        x, y = map(nn.add_time, tables)
        if is_hyperbolic:
            return space.dist_matrix(x, y).mean()
        return (x[:, :1] @ y[:, :1].T - x[:, 1:] @ y[:, 1:].T).clamp_min(1 + 1e-7).acosh().mean()

    return tables, loss


MODELS: dict[str, Callable[[bool, Size], Model]] = {
    "language model of GPT-2's size": functools.partial(
        language_model, shape=(8, 1024, 768, 12, 32_000)
    ),
    "language model of width 256": functools.partial(language_model, shape=(16, 128, 256, 6, 8192)),
    "`LorentzMLR`, 16,384 × 768 × 32,000": regression,
    "`HyperbolicHead`, 4,096 × 512 × 21,000": functools.partial(head, shape=(4096, 512, 21_000)),
    "`HyperbolicHead`, 256 × 768 × 1,000": functools.partial(head, shape=(256, 768, 1000)),
    "two `LorentzLinear`, 8,192 × 768 × 3,072": wide_layers,
    "perceptron, 256 × 512": perceptron,
    "three convolutions, 128 images": convolutions,
    "two towers, 2,048 pairs": two_towers,
    "`dist_matrix` of 2,048 × 512": distances,
}


def step_of(name: str, is_hyperbolic: bool, is_half: bool, device: str) -> Callable[[], Tensor]:
    """Returns a training step with AdamW. On the CPU all sizes are tiny."""
    torch.manual_seed(0)
    with torch.device(device):
        model, loss = MODELS[name](is_hyperbolic, lambda n: min(n, 4) if device == "cpu" else n)
    optimizer = torch.optim.AdamW(model.parameters(), 1e-4, fused=device != "cpu")

    def step() -> Tensor:
        optimizer.zero_grad()
        with torch.autocast(device, torch.bfloat16, enabled=is_half):
            value = loss()
        value.backward()
        optimizer.step()
        return value.detach()

    return step
