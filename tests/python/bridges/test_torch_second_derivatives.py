"""Second derivatives of every layer and operation, also at zero vectors and at equal points.

The expected values are those of `torch.func` in float64, and central differences of gradients.
"""

import contextlib
import copy
import functools
import math

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.func import grad, hessian, jvp  # noqa: E402
from torch.overrides import TorchFunctionMode  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch_deployment_rows import ROWS, Model, as_function, loss_of  # noqa: E402
from torch_layers import function  # noqa: E402
from torch_nn_cases import Formulas  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402

pytestmark = [
    pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning"),
    pytest.mark.filterwarnings("ignore:.*performance drop"),
]

PAIRS = "point:bl point:bl"
SQUARES = {
    f"{kind.__name__}.dist squared": function(lambda m, x, y: m.dist(x, y, True), PAIRS, kind)
    for kind in (Lorentz, PoincareBall)
}
SQUARES |= {
    f"geoopt {kind.__name__}.dist2": function(lambda m, x, y: m.dist2(x, y), PAIRS, kind)
    for kind in (geoopt.Lorentz, geoopt.PoincareBall)
}
IN_TRAINING = [name for name, row in ROWS.items() if row.is_training]
WITHOUT_DERIVATIVES = {*IN_TRAINING, "HyperbolicEmbedding", "topk"}
CASES = {name: row for name, row in (ROWS | SQUARES).items() if name not in WITHOUT_DERIVATIVES}

# These have a kink at 0, as |x| has. Their derivatives there need only be finite.
KINKED = ("dist", "dist_matrix", "norm")
KINKS = {f"{kind}.{name}" for kind in ("Lorentz", "PoincareBall") for name in KINKED}
KINKS |= {name for name in ROWS if "Loss" in name or "dist_matrix" in name}
KINKS |= {"LorentzActivation", "PoincareActivation", "geoopt ball", "geoopt hyperboloid"}


def special_inputs(row):
    """Yields inputs with each vector 0 in turn, with all of them 0, and with equal points."""
    inputs = [x.double() if x.is_floating_point() else x for x in row.inputs_of(2, 3)]
    kinds = [kind for kind, _ in row.roles()]
    vectors = [i for i, kind in enumerate(kinds) if kind in ("point", "vector", "features", "ball")]
    for zeros in [[i] for i in vectors] + [vectors] * (len(vectors) != 1):
        yield [x * 0 if i in zeros else x for i, x in enumerate(inputs)]
    if "point" in kinds:
        point = torch.tensor([0.9, -0.7, 0.2, 1.1], dtype=torch.float64)
        yield [x * 0 + point if k == "point" else x for k, x in zip(kinds, inputs, strict=True)]


def along(gradients, direction):
    return sum((g * v).sum() for g, v in zip(gradients, direction, strict=True))


def forward_over_reverse(loss, leaves, direction):
    return jvp(grad(loss), (leaves,), (direction,))[1]


def reverse_over_reverse(loss, leaves, direction):
    return grad(lambda leaves: along(grad(loss)(leaves), direction))(leaves)


def by_autograd(loss, leaves, direction):
    leaves = [x.clone().requires_grad_() for x in leaves]
    first = torch.autograd.grad(loss(leaves), leaves, create_graph=True, materialize_grads=True)
    total = along(first, direction) + 0 * along(leaves, direction)  # also of a linear function
    return list(torch.autograd.grad(total, leaves))


def eager_grad(loss):
    def gradients(leaves):
        leaves = [x.requires_grad_() for x in leaves]
        return torch.autograd.grad(loss(leaves), leaves)

    return gradients


def by_eager_differences(loss, leaves, direction):
    """For a layer that refuses `torch.func`."""
    return by_differences(loss, leaves, direction, differentiate=eager_grad)


def by_differences(loss, leaves, direction, step=1e-6, differentiate=grad):
    ahead, behind = (
        differentiate(loss)([x + distance * v for x, v in zip(leaves, direction, strict=True)])
        for distance in (step, -step)
    )
    return [(a - b) / (2 * step) for a, b in zip(ahead, behind, strict=True)]


@pytest.mark.parametrize("name", CASES)
def test_second_derivatives_at_zero_equal_differences_of_gradients(name):
    torch.manual_seed(0)
    model = Model(CASES[name], learnable=True).double()
    for key, value in (*model.named_parameters(), *model.named_buffers()):
        if "BatchNorm" in name and key.endswith(("bias", "running_mean")):  # as in a new layer
            value.detach().zero_()
    ways = [forward_over_reverse, reverse_over_reverse, by_autograd]

    for inputs in special_inputs(CASES[name]):
        loss, leaves = as_function(model, inputs)
        loss = functools.partial(loss, inputs=inputs)
        direction = [torch.randn_like(x) for x in leaves]
        expected = None if name in KINKS else by_differences(loss, leaves, direction)
        for way in ways:
            found = way(loss, leaves, direction)
            assert all(x.isfinite().all() for x in found), way
            if expected is not None:
                size = max(1.0, *(x.abs().max().item() for x in expected))
                assert_close(found, expected, rtol=0, atol=1e-5 * size)


@pytest.mark.parametrize("name", [*CASES, *IN_TRAINING])
@pytest.mark.parametrize("learnable", [False, True])
def test_create_graph_gives_the_second_derivatives_of_torch_func(name, learnable):
    """In float32 by the kernels and by the formulas of a GPU, and in float64."""
    torch.manual_seed(0)
    row = (ROWS | SQUARES)[name]
    model, inputs = Model(row, learnable), row.inputs_of(2, 3)

    def second(way, dtype):
        own = [x.to(dtype) if x.is_floating_point() else x for x in inputs]
        loss, leaves = as_function(model.to(dtype), own)
        direction = [
            torch.arange(x.numel()).add(i).sin().view_as(x).to(x) for i, x in enumerate(leaves)
        ]
        return [x.double() for x in way(functools.partial(loss, inputs=own), leaves, direction)]

    found = []
    for path in (contextlib.nullcontext, Formulas):
        with path():
            found.append(second(by_autograd, torch.float32))
    expected = second(
        by_eager_differences if row.is_training else reverse_over_reverse, torch.float64
    )
    size = max(1.0, *(x.abs().max().item() for x in expected))
    assert_close(second(by_autograd, torch.float64), expected, rtol=0, atol=1e-7 * size)
    assert_close(found, [expected] * 2, rtol=0, atol=3e-4 * size)


def test_a_recomputation_leaves_the_running_statistics_alone():
    layer, x = nn.LorentzBatchNorm(4), torch.randn(8, 4, requires_grad=True)
    y = layer(nn.add_time(x))
    before = copy.deepcopy(list(layer.buffers()))
    (slope,) = torch.autograd.grad(y.sin().sum(), x, create_graph=True)
    slope.square().sum().backward()
    assert_close(list(layer.buffers()), before, rtol=0, atol=0)


def test_a_recomputation_has_the_curvature_of_the_forward_pass():
    """With a shared manifold, another model's optimiser may take a step between the passes."""
    head, x = nn.HyperbolicHead(4, 3, manifold=Lorentz(learnable=True)), torch.randn(8, 4)
    leaves = [x.requires_grad_(), *head.parameters()]
    expected = torch.autograd.grad(head(x).sin().sum(), leaves)
    loss = head(x).sin().sum()
    head.manifold.log_curvature.detach().add_(1)
    found = torch.autograd.grad(loss, leaves, create_graph=True)
    assert_close(found, expected, rtol=1e-4, atol=1e-4)


def test_a_critic_with_a_gradient_penalty_trains():
    """The critic of a Wasserstein GAN (Gulrajani et al. 2017). Its penalty asks for the slope 1,
    which bounds the gap between two sets by their distance, here 4. Without it, the gap grows."""

    def trained(strength):
        torch.manual_seed(0)
        layers = nn.LorentzConv2d(1, 8, 3), nn.LorentzBatchNorm(8), nn.LorentzActivation()
        body, head = torch.nn.Sequential(*layers), nn.HyperbolicHead(32, 1, max_norm=None)
        optimizer = torch.optim.Adam([*body.parameters(), *head.parameters()], 0.02, (0.5, 0.9))
        for _ in range(120):
            real, fake = torch.randn(2, 16, 4, 4, 1) * 0.3
            real += 1
            between = torch.lerp(real, fake, torch.rand(16, 1, 1, 1)).requires_grad_()
            scores = head(body(nn.add_time(torch.cat((real, fake, between))))[..., 1:].flatten(1))
            of_real, of_fake, of_between = scores.chunk(3)
            (slope,) = torch.autograd.grad(of_between.sum(), between, create_graph=True)
            gap, slopes = (of_real - of_fake).mean(), slope.flatten(1).norm(dim=1)
            optimizer.zero_grad()
            (strength * (slopes - 1).square().mean() - gap).backward()
            optimizer.step()
        return gap.item(), slopes.mean().item()

    (gap, slope), (free_gap, _) = trained(10), trained(0)
    assert 0.7 < slope < 1.5 and 2 < gap < 8 and free_gap > 2 * gap


class Ties(TorchFunctionMode):
    """Notes the clamps that autograd records while an element equals a bound."""

    def __init__(self):
        super().__init__()
        self.found = []

    def __torch_function__(self, function, types, arguments=(), options=None):
        name, options = getattr(function, "__name__", ""), options or {}
        if (
            name.startswith(("clamp", "clip"))
            and arguments[0].requires_grad
            and torch.is_grad_enabled()
        ):
            bounds = [bound for bound in (*arguments[1:], *options.values()) if bound is not None]
            self.found += [(name, bound) for bound in bounds if (arguments[0] == bound).any()]
        return function(*arguments, **options)


@pytest.mark.parametrize("name", [*CASES, *IN_TRAINING])
def test_no_clamp_has_its_bound_at_an_ordinary_value(name):
    """Its slope there is 1 up to PyTorch 2.13, and 0 in 2.16. A dual level selects the formulas
    that autograd differentiates."""
    torch.manual_seed(0)
    row = (ROWS | SQUARES)[name]
    model = Model(row, learnable=False).double()
    batches = list(special_inputs(row))
    for values in ([0, 1, 0, 0], [1, -1, 1, 1], [0, 0, 2, 0]):
        kinds = zip(row.roles(), batches[0], strict=True)
        batches.append(
            [x * 0 + x.new_tensor(values) if kind == "features" else x for (kind, _), x in kinds]
        )
    with Ties() as ties, torch.autograd.forward_ad.dual_level():
        for inputs in batches:
            model([x.clone().requires_grad_(x.is_floating_point()) for x in inputs])
    assert ties.found == []


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("length", [0, 1e-14, 1e-10, 1e-8, 1e-7, 1e-5])
def test_the_riemannian_hessian_of_a_squared_distance(kind, length):
    """In normal coordinates its eigenvalues are 2 and 2d coth d, also for tiny steps."""
    space, v = kind(), torch.tensor([[0, 0, 0], [0.2, -0.1, 0.3], [0.2, 0.4, -0.1]]).double()
    origin, x, y = nn.add_time(v) if kind is Lorentz else v
    at_origin = torch.eye(4)[1:] if kind is Lorentz else torch.eye(3) / 2
    basis, d = space.parallel_transport(origin, x, at_origin.double()), space.dist(x, y).item()
    matrix = hessian(lambda v: space.dist(space.expmap(x, v @ basis), y, True))(v[1] * length)
    expected = [2, 2 * d / math.tanh(d), 2 * d / math.tanh(d)]
    assert torch.linalg.eigvalsh(matrix).tolist() == pytest.approx(expected, rel=1e-5)


@pytest.mark.parametrize(
    "layer", [nn.HyperbolicHead(4, 3), nn.ClippedExpmap0(), nn.HyperbolicHead(4, 3).for_inference()]
)
def test_a_row_of_zeros_in_float32_has_the_second_derivatives_of_float64(layer):
    def second(x):
        return grad(lambda x: grad(lambda x: loss_of([layer(x).exp()]))(x).sum())(x)

    x = torch.tensor([[0.0, 0, 0, 0], [0.3, -0.2, 0.1, 0.4]])
    assert_close(second(x), second(x.double()).float(), rtol=1e-3, atol=1e-4)
