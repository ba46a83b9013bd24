"""The accuracy of layers and operations in ONNX Runtime, by the radius of their points.

    pip install torch onnx onnxscript onnxruntime
    python bench/pytorch/accuracy_torch_onnx.py [--only WORD ...]

A cell is the largest relative error of a result, against eager float64, for diffuse, peaked and
clustered points at curvature −0.7. "module" is `torch.onnx.export` of the module, and "program" the
same of its `torch.export.export`.
"""

# mypy: disable-error-code="import-not-found, misc"

import argparse
import logging
import pathlib
import sys
import warnings
from collections.abc import Callable
from typing import Any

import torch
from bench_torch_onnx import call_of, session_of
from torch import Tensor

from spiraltorch.torch import Lorentz, PoincareBall, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/python/support/pytorch"))
import torch_nn_cases

RADII, KAPPA = (2, 3, 4, 5, 6, 7, 8, 10, 12), 0.7
OPERATIONS: dict[str, tuple[Any, Callable[..., Tensor]]] = {
    "centroid": (Lorentz, lambda space, x, _: nn.lorentz_centroid(x, None, space)),
    "ball's dist_matrix": (PoincareBall, PoincareBall.dist_matrix),
    "ball's logmap": (PoincareBall, PoincareBall.logmap),
    "hyperboloid's dist_matrix": (Lorentz, Lorentz.dist_matrix),
    "hyperboloid's logmap": (Lorentz, Lorentz.logmap),
}


class Operation(torch.nn.Module):
    """A function of a manifold and of two sets of points, as a layer."""

    def __init__(self, manifold: Any, function: Callable[..., Tensor]) -> None:
        super().__init__()
        self.manifold, self.function = manifold, function

    def forward(self, x: Tensor, y: Tensor) -> Tensor:
        return self.function(self.manifold, x, y)


def case_of(name: str, kind: str, radius: float) -> Any:
    """Those of the layers' tests, in evaluation mode."""
    layer = "cones" if name in OPERATIONS else name  # it has two sets of points
    case = torch_nn_cases.case_of(layer, kind, radius, (32, 16), curvature=-KAPPA, device="cpu")
    if name == "batch_norm":
        points = nn.add_time(case.inputs[0], case.layer.manifold)
        torch.optim.swa_utils.update_bn([points], case.layer)
    if name in OPERATIONS:
        space, function = OPERATIONS[name]
        case = case._replace(layer=Operation(space(-KAPPA), function))
        if space is PoincareBall:
            points = (nn.add_time(x.double(), Lorentz(-KAPPA)) for x in case.inputs)
            case = case._replace(inputs=[Lorentz(-KAPPA).to_poincare(x).float() for x in points])
    case.layer.eval()
    return case


def operands_of(case: Any) -> dict[str, Tensor]:
    """The inputs and the weights, because these also depend on the radius."""
    state = {f"layer.{name}": x for name, x in case.layer.state_dict().items()}
    weights = {name: x for name, x in state.items() if not name.endswith("fixed_curvature")}
    return {f"input{i}": x for i, x in enumerate(case.inputs)} | weights


class Exportable(torch.nn.Module):
    """A case as a function of `operands_of`."""

    def __init__(self, case: Any) -> None:
        super().__init__()
        self.layer, self.case, self.names = case.layer, case, list(operands_of(case))

    def forward(self, *operands: Tensor) -> Any:
        count = len(self.case.inputs)
        if len(operands) == count:
            return self.case(*operands)
        weights = dict(zip(self.names[count:], operands[count:], strict=True))
        return torch.func.functional_call(self, weights, operands[:count])


def errors_of(name: str, is_program: bool) -> list[float]:
    first = case_of(name, "diffuse", 1)
    model, example = Exportable(first).eval(), tuple(operands_of(first).values())
    exported = torch.export.export(model, example) if is_program else model
    session = session_of(torch.onnx.export(exported, example, verbose=False))

    def error(case: Any) -> float:
        found = torch.from_numpy(call_of(session, *operands_of(case).values())())
        exact = case.double()
        return float(torch_nn_cases.relative_error([found], [exact(*exact.inputs)]))

    kinds = torch_nn_cases.KINDS
    return [max(error(case_of(name, kind, radius)) for kind in kinds) for radius in RADII]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", nargs="+", default=[""], help="the cases with such a word")
    options = parser.parse_args()
    torch.set_num_threads(1)
    torch.set_grad_enabled(False)
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)

    print(f"| case | export | {' | '.join(map(str, RADII))} |\n|---|---|{'--:|' * len(RADII)}")
    for name in (*torch_nn_cases.LAYERS, *OPERATIONS):
        for way in ("module", "program") if any(word in name for word in options.only) else ():
            cells = " | ".join(f"{error:.0e}" for error in errors_of(name, way == "program"))
            print(f"| {name} | {way} | {cells} |", flush=True)


if __name__ == "__main__":
    main()
