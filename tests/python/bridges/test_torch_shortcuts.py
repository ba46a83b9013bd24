"""The bridge's faster paths against the same results by formulas in float64."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import Any

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_ball_formulas as formulas  # noqa: E402
from torch_nn_cases import DEVICE, KINDS, point_sets, relative_error  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402


def distances_with_gradients(function: Any, leaves: list[Any]) -> list[Any]:
    result = function(*leaves[:2])
    grad_output = torch.randn(result.shape, generator=torch.Generator().manual_seed(0)).to(result)
    return [result.detach(), *torch.autograd.grad(result, leaves, grad_output)]


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
@pytest.mark.parametrize("inputs", KINDS)
@pytest.mark.parametrize("radius", [0.2, 9])
def test_dist_matrix_of_wide_rows_equals_dist(
    kind: Any, dtype: Any, inputs: str, radius: float
) -> None:
    torch.manual_seed(0)
    space = kind(learnable=True).to(DEVICE)
    x, y = (nn.add_time(s) for s in point_sets(inputs, radius, 70, 900)[:2])
    x, y = (p if kind is Lorentz else Lorentz().to_poincare(p) for p in (x, y[:67]))
    leaves = [*(p.to(DEVICE, dtype).requires_grad_() for p in (x, y)), space.log_curvature]

    found = distances_with_gradients(space.dist_matrix, leaves)
    expected = distances_with_gradients(
        lambda a, b: space.dist(a[:, None].double(), b.double()), leaves
    )
    torch.testing.assert_close(found[0], expected[0].to(dtype), rtol=2e-6, atol=0)
    assert relative_error(found[1:3], expected[1:3]) < (3e-6 if dtype is torch.float32 else 1e-9)
    torch.testing.assert_close(found[3], expected[3], rtol=1e-3, atol=1e-3)


@pytest.mark.parametrize("learnable", [False, True])
def test_a_result_may_change_in_place_before_the_backward_pass(learnable: bool) -> None:
    torch.manual_seed(0)
    space, x = Lorentz(learnable=learnable), nn.add_time(torch.randn(30, 128)).requires_grad_()
    leaves = [x, *space.parameters()]
    expected = torch.autograd.grad((space.dist_matrix(x) * 2).sum(), leaves)
    found = torch.autograd.grad(space.dist_matrix(x).mul_(2).sum(), leaves)
    assert relative_error(list(found), list(expected)) < 1e-5


@pytest.mark.parametrize("name", ["expmap0", "logmap0", "project"])
def test_the_curvatures_gradient_of_constant_rows(name: str) -> None:
    torch.manual_seed(0)
    x, grad_output = torch.randn(2, 40, 21) * torch.linspace(0, 0.3, 40)[:, None]
    x = x / 2 if name == "logmap0" else x
    k = torch.tensor(0.8, requires_grad=True)
    length = x.double().norm(dim=-1, keepdim=True).clamp_min(1e-30) * k.double().sqrt()
    image = {"expmap0": length.tanh, "logmap0": length.atanh}.get(
        name, lambda: length.clamp_max(0.99999)
    )
    expected = torch.autograd.grad((x * image() / length * grad_output).sum(), k)
    found = torch.autograd.grad(getattr(PoincareBall(-k), name)(x), k, grad_output)
    torch.testing.assert_close(found, expected, rtol=1e-4, atol=0)


def test_cached_checks_follow_type_shape_and_curvature() -> None:
    x = torch.tensor([[0.5, 0.0]])
    for curvature in (-1.0, -1.0, -0.25):
        ball, root = PoincareBall(curvature), (-curvature) ** 0.5
        torch.testing.assert_close(ball.expmap0(x), (x * root).tanh() / root)
        assert ball.expmap0(x.double()).dtype is torch.float64
        with pytest.raises(st.DTypeError):
            ball.expmap0(x.long())
        with pytest.raises(st.InvalidArgument):
            ball.dist(x, torch.zeros(1, 3))


@pytest.mark.parametrize("kind", [PoincareBall, Lorentz])
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
@pytest.mark.parametrize("rows", [3, 50], ids=["one kernel", "a call for each matrix"])
@pytest.mark.parametrize("batches", [((2,), (2,)), ((2, 1), (3,)), ((), (2,)), ((0,), ())])
def test_dist_matrix_broadcasts_batches_as_cdist_does(
    kind: Any, dtype: Any, rows: int, batches: Any
) -> None:
    torch.manual_seed(0)
    space = kind(-0.6, learnable=True).to(dtype)
    x, y = (formulas.random_points(*batch, rows + i, 8) for i, batch in enumerate(batches))
    k = -space.curvature.double()
    expected = formulas.dist(x[..., None, :], y[..., None, :, :], k)[..., 0]
    points = [formulas.on_hyperboloid(z, k) if kind is Lorentz else z for z in (x, y)]
    found = space.dist_matrix(*(z.to(dtype) for z in points))
    assert (found.shape, found.dtype) == (torch.cdist(x, y).shape, dtype)

    leaves = x, y, space.log_curvature
    ours, theirs = (
        (z.double(), *torch.autograd.grad(z.sum(), leaves, retain_graph=True))
        for z in (found, expected)
    )
    torch.testing.assert_close(ours, theirs, rtol=1e-4, atol=1e-4)
    assert not space.dist_matrix(points[1].to(dtype)).diagonal(0, -2, -1).any()


@pytest.mark.parametrize("other", [(3, 5, 4), (2, 5, 3), (4,)])
def test_dist_matrix_refuses_batches_that_do_not_fit(other: tuple[int, ...]) -> None:
    with pytest.raises(ValueError, match=r"\[dist_matrix\] operands: got shapes \(2, 6, 4\), "):
        PoincareBall().dist_matrix(torch.zeros(2, 6, 4), torch.zeros(other))
