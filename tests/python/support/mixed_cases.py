"""Calls the operations, layers and losses of `launch_cases` with operands on the CPU and a GPU.

The places of a call name one device for each operand. A layer with tensors is the first operand.
"""

import numpy as np
from launch_cases import CASES, CHECKING
from native_layers import LAYERS

import spiraltorch as st
from spiraltorch import nn

ROWS = 6
MOVABLE = (st.Tensor, st.IndexTensor, st.SparseMatrix)


def has_state(function):
    return isinstance(function, nn.Module) and bool(function.state_dict())


def operand_count(name):
    call = CASES[name](ROWS)
    operands = sum(isinstance(x, MOVABLE) for x in getattr(call, "args", ()))
    return operands + has_state(getattr(call, "func", None))


NAMES = [name for name in CASES if operand_count(name) > 1]
DRY_NAMES = [name for name in NAMES if name not in CHECKING]


def mixed_places(name, gpu):
    """Each operand alone on the CPU, and each alone on the GPU."""
    count = operand_count(name)
    found = {
        tuple(one if i == alone else other for i in range(count))
        for alone in range(count)
        for one, other in (("cpu", gpu), (gpu, "cpu"))
    }
    return sorted(found)


def placed(x, device, random, is_on_hyperboloid):
    """A tracked tensor gets distinct values, and is a leaf on its device."""
    if getattr(x, "requires_grad", False):
        values = random.uniform(0.1, 0.4, (x.rows, x.cols))
        if is_on_hyperboloid:
            values[:, 0] = np.sqrt(1 + (values[:, 1:] ** 2).sum(axis=1))
        return st.Tensor(values, device=device, requires_grad=True)
    return x.to(device)


def outcome(name, places):
    """Returns the result, and the leaves after a backward pass."""
    st.manual_seed(0)
    with st.SpiralSession(device=places[0]):
        call = CASES[name](ROWS)
    is_layer = has_state(call.func)
    devices, random = iter(places[is_layer:]), np.random.default_rng(0)
    takes_points = getattr(LAYERS.get(name.removeprefix("nn.")), "takes", None) == "hyperboloid"
    operands = [
        placed(x, next(devices), random, takes_points) if isinstance(x, MOVABLE) else x
        for x in call.args
    ]

    result = call.func(*operands, **call.keywords)
    if not getattr(result, "requires_grad", False):
        return result, []
    result.backward(
        st.Tensor(
            random.normal(
                size=result.shape if isinstance(result, st.Tensor) else (result.rows, result.cols)
            ),
            device=result.device,
        )
    )
    tensors = [*operands, *(call.func.parameters() if is_layer else ())]
    return result, [x for x in tensors if getattr(x, "requires_grad", False)]


def devices_of(name, places):
    """The device of the result, and whether each leaf got a gradient on its own device."""
    try:
        result, leaves = outcome(name, places)
    except st.DeviceError as error:
        return {"error": str(error)}
    at_home = all(x.grad is not None and x.grad.device == x.device for x in leaves)
    return {"device": getattr(result, "device", None), "gradients": at_home}


def table(gpu):
    return {
        f"{name} on {', '.join(places)}": devices_of(name, places)
        for name in DRY_NAMES
        for places in mixed_places(name, gpu)
    }
