"""How many predictions trained models keep when their graphs of ONNX are converted to float16.

    pip install torch scikit-learn onnx onnxscript onnxruntime
    python bench/pytorch/accuracy_torch_half.py [--only WORD ...] [--epochs 10] [--rows 497]
        [--seed 0]

The models are those of examples/lorentz_convnet.py, with the digits enlarged to 32 × 32 pixels, and
of examples/lorentz_transformer.py. ONNX's reference evaluator runs them on held-out rows. The error
is the largest of a logit, relative to the largest logit. The radius is the largest of any point
that a layer returns.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc, untyped-decorator"

import argparse
import logging
import pathlib
import sys
import warnings
from typing import Any

import torch
from sklearn.datasets import load_digits
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch import Lorentz, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import torch_twins

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/python/support/pytorch"), str(ROOT / "examples")]
import lorentz_convnet  # noqa: E402
import lorentz_transformer  # noqa: E402
from torch_precisions import in_float16  # noqa: E402

# A trained model, held-out inputs, and the positions whose predictions count.
Trained = tuple[torch.nn.Module, Tensor, Any]


def convolutional_network(is_hyperbolic: bool, epochs: int) -> Trained:
    digits = load_digits()
    small = torch.from_numpy(digits.images).float()[:, None] / 8
    images = functional.interpolate(small, size=32, mode="bilinear")
    if is_hyperbolic:
        model = torch.nn.Sequential(torch_twins.Pixels(), lorentz_convnet.lorentz_network())
    else:
        model = lorentz_convnet.euclidean_network()
    lorentz_convnet.accuracy_of(model, images, torch.from_numpy(digits.target), epochs)
    held_out = torch.randperm(len(images), generator=torch.Generator().manual_seed(0))[1300:]
    return model, images[held_out], torch.ones(len(held_out), dtype=torch.bool)


def transformer(is_hyperbolic: bool, epochs: int) -> Trained:
    example = lorentz_transformer
    letters, length = example.LETTERS, example.LENGTH
    rows = [[letters.index(c) for c in f"\n{name}\n"] + [0] * length for name in example.NAMES]
    names = torch.tensor([row[: length + 1] for row in rows])
    train, test = names[torch.randperm(len(names))].split(len(names) * 4 // 5)
    model = example.LanguageModel(is_hyperbolic)
    optimizer = torch.optim.AdamW(model.parameters(), lr=5e-3)
    for _ in range(epochs):
        for batch in train[torch.randperm(len(train))].split(32):
            optimizer.zero_grad()
            example.loss_of(model, batch).backward()
            optimizer.step()
    return model, test[:, :-1], test[:, 1:] != 0


MODELS = {"convolutional network": convolutional_network, "transformer": transformer}


def largest_radius(model: torch.nn.Module, x: Tensor) -> float:
    """At curvature −1."""
    radii = [0.0]

    def note(layer: Any, _: Any, result: Any) -> None:
        points = result[0] if isinstance(result, tuple) else result
        norms = points[..., 1:].norm(dim=-1) * (-layer.manifold.curvature) ** 0.5
        radii.append(norms.max().asinh().item())

    layers = (m for m in model.modules() if isinstance(getattr(m, "manifold", None), Lorentz))
    hooks = [m.register_forward_hook(note) for m in layers if not isinstance(m, nn.LorentzMLR)]
    model(x)
    for hook in hooks:
        hook.remove()
    return max(radii)


@torch.no_grad()
def cells_of(model: torch.nn.Module, x: Tensor, counts: Tensor) -> str:
    sizes = ({0: torch.export.Dim.DYNAMIC},)
    program = torch.onnx.export(model.eval(), (x[:2],), dynamic_shapes=sizes, verbose=False)
    run = in_float16(program.model_proto)
    found, expected = torch.cat([run([part])[0] for part in x.split(64)])[counts], model(x)[counts]
    kept = (found.argmax(-1) == expected.argmax(-1)).float().mean()
    error = (found - expected).abs().max() / expected.abs().max()
    return f"{len(found)} | {kept:.4f} | {error:.0e} | {largest_radius(model, x):.1f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", nargs="+", default=[""], help="the models with such a word")
    parser.add_argument("--epochs", type=int, default=10)
    parser.add_argument("--rows", type=int, default=497, help="the most held-out rows")
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args()
    torch.set_num_threads(1)
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)

    print("| model | kind | predictions | kept | error | radius |\n|---|---|--:|--:|--:|--:|")
    for name, train in MODELS.items():
        for kind in ("hyperbolic", "Euclidean") if any(w in name for w in options.only) else ():
            torch.manual_seed(options.seed)
            model, x, counts = train(kind == "hyperbolic", options.epochs)
            cells = cells_of(model, x[: options.rows], counts[: options.rows])
            print(f"| {name} | {kind} | {cells} |", flush=True)


if __name__ == "__main__":
    main()
