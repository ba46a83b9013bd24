"""How many kernels layers and models launch on a GPU in both passes, and how often they wait."""

import contextlib
import itertools
import pathlib
import sys
from unittest import mock

import torch
from torch.utils._python_dispatch import TorchDispatchMode
from torch_deployment_rows import Model
from torch_layers import LAYERS

from spiraltorch.torch import Lorentz, ManifoldParameter, PoincareBall, RiemannianSGD, _internals
from spiraltorch.torch._fused.attention import half_formula
from spiraltorch.torch._launch.gpu import _source_of, launchers, loads_during_capture

# Operations of PyTorch that launch nothing, although they are neither views nor allocations.
FREE = "_unsafe_view", "_local_scalar_dense", "set_"
WAITING = "item", "tolist", "nonzero", "__bool__", "__float__"

# The most launches in float32 and under autocast, and the waits. The curvature is learnable, which
# adds two launches or more.
BOUNDS = {
    "ChangeCurvature": (15, 15, 0),
    "ClippedExpmap0": (4, 4, 0),
    "EntailmentConeLoss": (9, 9, 0),
    "HyperbolicContrastiveLoss": (50, 50, 0),
    "HyperbolicBatchNorm": (15, 15, 0),
    "HyperbolicBatchNorm in training in the ball": (57, 57, 0),
    "HyperbolicConv2d": (18, 21, 0),
    "HyperbolicConvNorm2d in the ball": (25, 25, 1),
    "HyperbolicConvNorm2d in training": (21, 24, 0),
    "HyperbolicConvNorm2d in training in the ball": (22, 22, 0),
    "HyperbolicHead": (13, 13, 1),
    "HyperbolicMLR": (13, 13, 1),
    "HyperbolicMultiheadAttention": (28, 38, 0),
    "LorentzActivation": (5, 5, 0),
    "LorentzAvgPool1d": (10, 10, 0),
    "LorentzAvgPool2d": (10, 10, 0),
    "LorentzBatchNorm": (20, 20, 0),
    "LorentzConv1d": (15, 19, 0),
    "LorentzConv2d": (13, 17, 0),
    "LorentzDropout": (9, 9, 0),
    "LorentzEmbedding": (7, 7, 0),
    "LorentzGlobalAvgPool2d": (13, 13, 0),
    "LorentzLayerNorm": (4, 4, 0),
    "LorentzLinear": (8, 10, 0),
    "LorentzMLR": (13, 13, 1),
    "LorentzMultiheadAttention": (64, 40, 1),
    "LorentzResidual": (5, 5, 0),
    "LorentzTransformerEncoderLayer": (95, 73, 1),
    "PoincareActivation": (52, 52, 0),
    "PoincareAvgPool2d": (56, 56, 0),
    "PoincareBatchNorm": (770, 770, 1),
    "PoincareBatchNorm in training by midpoints": (21, 21, 0),
    "PoincareConv2d": (24, 24, 1),
    "PoincareConv2d unfolded": (82, 82, 1) if torch.__version__ < "2.5" else (75, 75, 1),
    "PoincareFC": (17, 17, 1),
    "PoincareGlobalAvgPool2d": (58, 58, 0),
    "PoincareMLR": (13, 13, 1),
}

# On HIP and before CUDA 12.3, a convolution in the ball that has a bias unfolds its windows,
# because each call must load the kernels that the capture of a graph would need.
_UNFOLDED_WITH_NORM, _UNFOLDED = (137, 97) if torch.__version__ < "2.5" else (130, 83)
BOUNDS_OF_OTHER_DRIVERS = BOUNDS | {
    "HyperbolicConvNorm2d in the ball": (_UNFOLDED_WITH_NORM, _UNFOLDED_WITH_NORM, 1),
    "PoincareConv2d": (_UNFOLDED, _UNFOLDED, 1),
}


class Operations(TorchDispatchMode):
    """Adds the operations of PyTorch that compute to a list, also the casts of autocast."""

    def __init__(self, names):
        super().__init__()
        self.names = names

    def __torch_dispatch__(self, operation, types, args=(), kwargs=None):
        name = operation.overloadpacket.__name__
        if not (operation.is_view or name in FREE or "empty" in name):
            self.names.append(name)
        return operation(*args, **(kwargs or {}))


@contextlib.contextmanager
def counting_launches(launches):
    """Adds PyTorch's operations to the list of `Gpu.kernels`, in place of what it had."""
    launches.clear()

    # The layers would use their formulas if they noticed that a mode records them.
    with (
        mock.patch.object(_internals, "dispatch_modes", int),
        mock.patch.object(half_formula, "_IS_BEFORE_2_9", False),  # a real GPU needs no casts
        Operations(launches),
    ):
        yield


@contextlib.contextmanager
def counting_waits():
    """Gives a list that receives the calls which read a tensor's values."""
    waits = []

    def counting(method):
        return lambda *given, **options: waits.append(method) or method(*given, **options)

    methods = {key: counting(getattr(torch.Tensor, key)) for key in WAITING}
    with mock.patch.multiple(torch.Tensor, **methods):
        yield waits


def counts_of(gpu, name, is_half):
    """Returns the launches, with one for each operation of PyTorch that computes, and the waits.
    They are counted in a second call, because the first one checks its points."""
    torch.manual_seed(0)
    row = LAYERS[name]
    row = (row.calls and row.calls.counted_on) or row
    model = Model(row, learnable=True).train()
    operands = model.operands_of(row.inputs_of(3, 6))
    operands = [x.detach().requires_grad_(x.is_floating_point()) for x in operands]
    leaves = [x for x in (*operands, *model.parameters()) if x.requires_grad]

    def result():
        found = (gpu.autocast(model.part) if is_half else model.part)(*operands)
        return found[0] if isinstance(found, tuple) else found

    with gpu.kernels() as launches:
        grad_output = torch.ones_like(result())
        with counting_waits() as waits, counting_launches(launches):
            torch.autograd.grad(result(), leaves, grad_output, allow_unused=True)
    return len(launches), len(waits)


def check_counts(gpu):
    bounds = BOUNDS if loads_during_capture() else BOUNDS_OF_OTHER_DRIVERS
    for name, (*most_launches, expected_waits) in bounds.items():
        for is_half in False, True:
            launches, waits = counts_of(gpu, name, is_half)
            assert 0 < launches <= most_launches[is_half], (name, is_half, launches)
            assert waits == expected_waits, (name, is_half, waits)


def check_waits_of_a_step(gpu):
    """One read checks all points of all learnable balls, and other manifolds need none."""
    for kind, learnable in itertools.product((Lorentz, PoincareBall), (False, True)):
        spaces = torch.nn.ModuleList(kind(learnable=learnable) for _ in range(2)).to(gpu.device)
        start = torch.full((3, 4), 0.1, device=gpu.device)
        points = [ManifoldParameter(start.clone(), space) for space in (*spaces, *spaces)]
        parameters = [*points, *spaces.parameters()]
        for x in parameters:
            x.grad = torch.ones_like(x)
        optimizer = RiemannianSGD(parameters, lr=0.01)
        with gpu.kernels(), counting_waits() as waits:
            optimizer.step()
        assert len(waits) == (learnable and kind is PoincareBall), (kind, learnable, waits)


def check_captures(gpu):
    """While a CUDA graph is captured, no layer waits. Unless the driver can load kernels then, none
    needs a kernel that is not loaded yet."""
    capture = {"is_initialized": lambda: True, "is_current_stream_capturing": lambda: True}
    waiting = [name for name, (*_, waits) in BOUNDS.items() if waits]
    for name, is_half in itertools.product(waiting, (False, True)):
        warmed_up = sources_of(gpu, name, is_half)[0]
        with mock.patch.multiple(torch.cuda, **capture):
            captured, waits = sources_of(gpu, name, is_half)
        assert waits == 0, (name, is_half)
        assert loads_during_capture() or captured <= warmed_up, (name, is_half)


def sources_of(gpu, name, is_half):
    """Returns the sources of the kernels that a layer launches, and its waits."""
    sources = set()

    def recording(launcher):
        def launch(kernel, constants, groups, stream, arguments):
            sources.add(_source_of(kernel, constants, arguments))
            launcher(kernel, constants, groups, stream, arguments)

        return launch

    with mock.patch.dict(launchers, {i: recording(f) for i, f in launchers.items()}):
        return sources, counts_of(gpu, name, is_half)[1]


def launches_of_model(gpu, make, is_hyperbolic, is_half):
    """Returns the launches of a benchmark model's second call, with its loss and backward pass."""
    torch.manual_seed(0)
    model, loss = make(is_hyperbolic, lambda size: min(size, 4))
    loss = gpu.autocast(loss) if is_half else loss
    with gpu.kernels() as launches:
        loss().backward()
        model.zero_grad()
        with counting_launches(launches):
            loss().backward()
    return len(launches)


def check_models(gpu):
    """Each model launches at most twice as many kernels as its twin. The twin's count is a lower
    bound, above all for convolutions, of which each is several kernels on a GPU."""
    sys.path.append(str(pathlib.Path(__file__).parents[4] / "bench" / "common"))
    from twin_models import MODELS, convolutions

    for (name, make), is_half in itertools.product(MODELS.items(), (False, True)):
        twin, ours = (launches_of_model(gpu, make, kind, is_half) for kind in (False, True))
        most = 3.5 if make is convolutions else 2
        assert 0 < ours <= most * twin, (name, is_half, ours, twin)
