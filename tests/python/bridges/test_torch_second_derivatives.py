"""Second derivatives of every layer and operation at zero vectors and at equal points.

The expected values are central differences of gradients, which are taken away from these places.
"""

import functools
import math

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.func import grad, hessian, jvp  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch_deployment_rows import LAYERS, ROWS, Model, as_function, function, loss_of  # noqa: E402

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
WITHOUT_DERIVATIVES = {"LorentzBatchNorm in training", "HyperbolicEmbedding", "topk"}
CASES = {name: row for name, row in (ROWS | SQUARES).items() if name not in WITHOUT_DERIVATIVES}

# These have a kink at 0, as |x| has. Their derivatives there need only be finite.
KINKED = ("dist", "dist_matrix", "norm")
KINKS = {f"{kind}.{name}" for kind in ("Lorentz", "PoincareBall") for name in KINKED}
KINKS |= {name for name in LAYERS if "Loss" in name}
KINKS |= {"LorentzActivation", "geoopt ball", "geoopt hyperboloid"}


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


def with_time(space, manifold):
    return torch.cat(((space.square().sum(-1, True) - 1 / manifold.curvature).sqrt(), space), -1)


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


def by_differences(loss, leaves, direction, step=1e-6):
    ahead, behind = (
        grad(loss)([x + distance * v for x, v in zip(leaves, direction, strict=True)])
        for distance in (step, -step)
    )
    return [(a - b) / (2 * step) for a, b in zip(ahead, behind, strict=True)]


@pytest.mark.parametrize("name", CASES)
def test_second_derivatives_at_zero_equal_differences_of_gradients(name, monkeypatch):
    torch.manual_seed(0)
    model = Model(CASES[name], learnable=True).double()
    for key, value in (*model.named_parameters(), *model.named_buffers()):
        if "BatchNorm" in name and key.endswith(("bias", "running_mean")):  # as in a new layer
            value.detach().zero_()
    ways = [forward_over_reverse, reverse_over_reverse]
    if name not in LAYERS and not name.endswith("dist_matrix"):  # these refuse `create_graph`
        monkeypatch.setattr(nn, "add_time", with_time)
        ways.append(by_autograd)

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
