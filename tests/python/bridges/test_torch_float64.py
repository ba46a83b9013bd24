"""spiraltorch.torch in float64, and its top-k selection."""

import numpy as np
import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_cases import CASES, operands_of, outcome  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402

OF_MATRICES = ("dist_matrix", "gyromidpoint", "mobius_matvec")
ROW_WISE = [case for case in CASES if case[1] not in OF_MATRICES]


def tangent_to(space, v):
    """At the hyperboloid's origin, a tangent vector's first coordinate is 0."""
    return (
        torch.nn.functional.pad(v[..., 1:], (1, 0)) if isinstance(space, hyperbolic.Lorentz) else v
    )


@pytest.mark.parametrize(("kind", "name"), CASES)
def test_the_formulas_and_the_kernels_agree(kind, name):
    """In values, and in gradients by the operands and the curvature."""
    double, single = (
        outcome(kind, name, t, learnable=True) for t in (torch.float64, torch.float32)
    )
    torch.testing.assert_close(double, single, rtol=1e-4, atol=2e-5)


@pytest.mark.parametrize(("kind", "name"), ROW_WISE)
def test_any_operand_may_be_broadcast(kind, name):
    function = getattr(getattr(hyperbolic, kind)(-0.7), name)
    operands = [x.reshape(1, 7, -1) for x in operands_of(kind, name)]
    for k, x in enumerate(operands):
        for part in (x[0, 0], x[0, :2, None]):
            given = [*operands[:k], part, *operands[k + 1 :]]
            double = function(*(y.double() for y in given))
            torch.testing.assert_close(double.float(), function(*given), rtol=1e-4, atol=2e-5)


@pytest.mark.parametrize("name", [name for kind, name in CASES if kind == "PoincareBall"])
def test_the_float64_kernels_follow_the_formulas(name, monkeypatch):
    found = outcome("PoincareBall", name, torch.float64)
    monkeypatch.setattr(hyperbolic._operations, "_has_float64_kernel", lambda name: False)
    torch.testing.assert_close(
        found, outcome("PoincareBall", name, torch.float64), rtol=1e-12, atol=1e-12
    )


@pytest.mark.filterwarnings("ignore:.*torch.jit")
@pytest.mark.parametrize("kind", [hyperbolic.PoincareBall, hyperbolic.Lorentz])
def test_second_derivatives_and_forward_mode(kind):
    def distance(v, curvature):
        space = kind(curvature)
        x = space.expmap0(tangent_to(space, v))
        return space.dist(x, space.expmap(x, v[0].flip(0)))

    inputs = [torch.tensor(x).double().requires_grad_() for x in ([[0.1, 0.2, 0.4]] * 2, -0.7)]
    assert torch.autograd.gradcheck(distance, inputs, check_forward_ad=True)
    assert torch.autograd.gradgradcheck(distance, inputs)
    torch.testing.assert_close(
        *(
            torch.autograd.grad(distance(*inputs).sum(), inputs, create_graph=b)
            for b in (True, False)
        )
    )


@pytest.mark.parametrize("kind", [hyperbolic.PoincareBall, hyperbolic.Lorentz])
def test_no_precision_is_lost(kind):
    """Geodesics have unit speed, transport is an isometry, and logmap inverts expmap."""
    torch.manual_seed(0)
    space = kind(-0.7)
    x, y = (space.expmap0(tangent_to(space, v / 2)) for v in torch.randn(2, 50, 4).double())
    v, distance = space.logmap(x, y), space.dist(x, y)
    for found, expected in (
        (space.expmap(x, v), y),
        (space.norm(x, v), distance),
        (space.parallel_transport(x, y, v), -space.logmap(y, x)),
        (space.dist(x, space.geodesic(x, y, 0.1)), 0.1 * distance),
        (space.dist(x, space.expmap(x, 1e-9 * v)) * 1e3, distance * 1e-6),
    ):
        torch.testing.assert_close(found, expected, rtol=1e-11, atol=1e-11)


@pytest.mark.parametrize("kind", [hyperbolic.PoincareBall, hyperbolic.Lorentz])
def test_gradients_at_the_origin_and_at_coincident_points(kind):
    space = kind()
    for call in (
        space.expmap0,
        space.logmap0,
        lambda x: space.logmap(x.detach(), x),
        lambda x: space.dist(x, x.detach()),
        space.dist_matrix,
    ):
        found = []
        for dtype in (torch.float64, torch.float32):
            x = torch.zeros(2, 3, dtype=dtype, requires_grad=True)
            found.append(torch.autograd.grad(call(x).sum(), x)[0].float())
        torch.testing.assert_close(*found)


@pytest.mark.parametrize("radius", [14.0, 20.0])
def test_midpoints_far_from_the_origin(radius):
    torch.manual_seed(0)
    space, ways = hyperbolic.Lorentz(), torch.randn(2, 50, 4, dtype=torch.float64)
    ways[..., 0] = 0
    x, y = space.expmap0(radius * torch.nn.functional.normalize(ways, dim=-1))
    found = space.dist(x, space.geodesic(x, y, 0.5))
    torch.testing.assert_close(found, space.dist(x, y) / 2, rtol=1e-9, atol=0)


@pytest.mark.parametrize(("start", "end"), [(16, 0.5), (22, -5), (38, 37.5), (38, 1)])
def test_steps_along_an_axis_far_from_the_origin(start, end):
    space, radii = hyperbolic.Lorentz(), torch.tensor([start, end], dtype=torch.float64)
    x, y = torch.stack((radii.cosh(), radii.sinh(), 0 * radii), 1)
    outward = x[[1, 0, 2]]
    for found, expected in (
        (space.dist(x, y).item(), start - end),
        (space.dist_matrix(x[None], y[None]).item(), start - end),
        (space.expmap(x, (end - start) * outward).tolist(), y.tolist()),
        (space.parallel_transport(x, y, outward).tolist(), y[[1, 0, 2]].tolist()),
    ):
        assert found == pytest.approx(expected, rel=1e-12)


def test_a_float64_parameter_is_trained_in_float64():
    ball = hyperbolic.PoincareBall()
    goal = torch.tensor([0.3, 1 / 3], dtype=torch.float64)
    x = hyperbolic.ManifoldParameter(torch.zeros(2, dtype=torch.float64), ball)
    optimizer = hyperbolic.RiemannianSGD([x], lr=0.25)
    for _ in range(60):
        optimizer.zero_grad()
        ball.dist(x, goal, squared=True).backward()
        optimizer.step()
    assert (x - goal).abs().max() < 1e-14


def test_points_on_the_rim_have_a_radial_gradient():
    ball = hyperbolic.PoincareBall(-0.7)
    torch.manual_seed(0)
    x = ball.project(9 * torch.randn(200, 5, dtype=torch.float64)).requires_grad_()
    (slope,) = torch.autograd.grad(ball.dist(x, torch.zeros(5)).sum(), x)
    torch.testing.assert_close(slope.norm(dim=1), ball.conformal_factor(x))  # of 2 artanh|x|


def test_float64_refuses_what_float32_refuses():
    ball, sheet = hyperbolic.PoincareBall(), hyperbolic.Lorentz()
    for dtype in (torch.float32, torch.float64):
        x = torch.full((4, 3), 0.1, dtype=dtype)
        for call in (
            lambda x=x: ball.dist(x, x[:, :1]),
            lambda x=x: ball.mobius_scalar(x, x),
            lambda x=x: ball.mobius_matvec(x[:, :2], x),
            lambda x=x: sheet.mobius_matvec(x, x),
            lambda x=x: sheet.project(x[:, :1]),
            lambda x=x: ball.dist_matrix(x[None], x[:, :2]),
            lambda x=x: ball.gyromidpoint(x, -x[:, 0]),
            lambda x=x: ball.gyromidpoint(x, x[:1, 0]),
        ):
            with pytest.raises(st.InvalidArgument):
                call()


@pytest.mark.parametrize("dtype", [torch.float32, torch.float16, torch.float64, torch.int64])
@pytest.mark.parametrize("dim", [-1, 0, 1])
@pytest.mark.parametrize("largest", [True, False])
def test_topk_equals_pytorchs(dtype, dim, largest):
    x = (
        torch.from_numpy(np.random.default_rng(0).permutation(4 * 5 * 60))
        .reshape(4, 5, 60)
        .to(dtype)
    )
    if dtype.is_floating_point:
        x[1, 2, 3] = torch.nan
    for view, k in ((x, 3), (x[1], 3), (x[1].mT, 3), (x, 0)):
        found, expected = (f(view, k, dim, largest) for f in (hyperbolic.topk, torch.topk))
        torch.testing.assert_close(tuple(found), tuple(expected), rtol=0, atol=0, equal_nan=True)
        assert found.values.is_contiguous() and found.indices.is_contiguous()


@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16])
@pytest.mark.parametrize("largest", [True, False])
@pytest.mark.parametrize("shape", [(8,), (1, 30), (2, 3, 5), (3, 20)])
def test_topk_of_few_values_is_the_start_of_a_stable_sort(dtype, largest, shape):
    torch.manual_seed(0)
    distinct = torch.randperm(torch.Size(shape).numel()).reshape(shape).to(dtype)
    zeros, nans = (distinct - 4) * 0, distinct.masked_fill(distinct % 2 == 0, torch.nan)
    for x in (distinct, distinct % 3, zeros, nans):
        for dim in (0, -1):
            k = (x.shape[dim] + 1) // 2
            expected = x.sort(dim=dim, descending=largest, stable=True).indices.narrow(dim, 0, k)
            assert torch.equal(hyperbolic.topk(x, k, dim, largest).indices, expected)
            unsorted = hyperbolic.topk(x, k, dim, largest, sorted=False).indices
            assert torch.equal(unsorted, expected.sort(dim).values)
    with pytest.raises(ValueError, match="k: got 99, expected 0 to"):
        hyperbolic.topk(distinct, 99)


def test_topk_writes_to_out():
    x, out = torch.randn(4, 6), (torch.empty(0), torch.empty(0, dtype=torch.int64))
    assert hyperbolic.topk(x, 2, dim=0, out=out).values is out[0]
    torch.testing.assert_close(out, tuple(torch.topk(x, 2, dim=0)))
    with pytest.raises(RuntimeError, match="out: got"):
        hyperbolic.topk(x, 2, out=out[::-1])
    with pytest.raises(RuntimeError, match="gradients"):
        hyperbolic.topk(x.requires_grad_(), 2, out=out)


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@needs_compiler
def test_topk_has_gradients_and_compiles():
    x = torch.randn(3, 4, 20, requires_grad=True)

    def loss(x, select=hyperbolic.topk):
        return select(x, 2, dim=1).values.square().sum()

    expected = torch.autograd.grad(loss(x, torch.topk), x)
    for function in (loss, torch.compile(loss, backend="aot_eager", fullgraph=True)):
        torch.testing.assert_close(torch.autograd.grad(function(x), x), expected)
    torch.testing.assert_close(torch.func.grad(loss)(x), expected[0])
    with pytest.raises(ValueError, match="k: got 21, expected 0 to 20"):
        hyperbolic.topk(x, 21)
