"""How often each layer calls PyTorch in both passes, which does not depend on the machine.

On the CPU each call costs microseconds, and on a GPU most of them launch a kernel. The bounds are
about a tenth above the counts with PyTorch 2.13, whose own backward passes count too.
"""

import math

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_deployment_rows import Model  # noqa: E402
from torch_layers import LAYERS, TABLE, layer_classes  # noqa: E402

from spiraltorch.torch import _internals  # noqa: E402
from spiraltorch.torch.nn import _layer  # noqa: E402

BOUNDS = {name: row.calls for name, row in LAYERS.items() if row.calls is not None}


def layer_and_inputs(name, learnable):
    """The layer is in training mode, and its operands are leaves of the graph."""
    torch.manual_seed(0)
    row = BOUNDS[name].counted_on or LAYERS[name]
    model = Model(row, learnable, curvature=-1.0).train()
    operands = model.operands_of(row.inputs_of(2, 4))
    return model.part, [x.detach().requires_grad_(x.is_floating_point()) for x in operands]


def calls_of(layer, inputs):
    """The operations of PyTorch that no other one has called."""

    def result():
        found = layer(*inputs)
        return found[0] if isinstance(found, tuple) else found

    grad_output = torch.ones_like(result())
    leaves = [x for x in (*inputs, *layer.parameters()) if x.requires_grad]
    with torch.autograd.profiler.profile() as profile:
        torch.autograd.grad(result(), leaves, grad_output)
    ours = [event for event in profile.function_events if event.name.startswith("aten::")]
    return sum(not (e.cpu_parent and e.cpu_parent.name.startswith("aten::")) for e in ours)


def test_every_layer_has_bounds():
    missing = [name for name in layer_classes() if name not in BOUNDS]
    assert not missing, (
        f"give each of {missing} a row of that name in {TABLE}, with calls=Calls((0, 0), (0, 0)); "
        "test_the_calls_are_bounded then reports the numbers to enter"
    )


@pytest.mark.parametrize("name", BOUNDS)
@pytest.mark.parametrize("learnable", [False, True])
@pytest.mark.parametrize("path", ["kernels", "formulas"])
def test_the_calls_are_bounded(name, learnable, path, monkeypatch):
    if path == "formulas":  # as on a GPU without kernels, where only the first call checks points
        monkeypatch.setattr(_internals, "dispatch_modes", lambda: 1)
        monkeypatch.setattr(_layer, "on_manifold", lambda name, argument, points, manifold: points)
    count = calls_of(*layer_and_inputs(name, learnable))
    assert 0 < count <= getattr(BOUNDS[name], path)[learnable], (
        f"{name} makes {count} calls. If it needs them, set Calls.{path}[{int(learnable)}] of its "
        f"row to {math.ceil(1.1 * count)}, in {TABLE}"
    )


@pytest.mark.parametrize("name", [name for name in BOUNDS if BOUNDS[name].is_fused])
@pytest.mark.parametrize("learnable", [False, True])
def test_a_layer_is_one_recorded_function(name, learnable):
    """Before it there may be a copy of the input, and a view of that."""
    layer, inputs = layer_and_inputs(name, learnable)
    result = layer(*inputs)  # in PyTorch 2.4, a function's node lives only as long as its result
    names, nodes = [], [result.grad_fn]
    while nodes:
        node = nodes.pop()
        names.append(node.name())
        nodes += [following for following, _ in node.next_functions if following is not None]
    others = ("torch::autograd::AccumulateGrad", "CloneBackward", "ViewBackward")
    assert [one for one in names if not one.startswith(others)] == ["_ApplyBackward"]
