"""Layers of spiraltorch.torch.nn give the values of the native layers of the same names."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import Any

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from spiraltorch.torch import Lorentz, PoincareBall, nn, state_from_torch, state_to_torch  # noqa: E402

pytestmark = pytest.mark.parametrize("curvature", [-1.0, -0.3])


def native(x: Any) -> st.Tensor:
    return st.Tensor.from_array(x.detach())


@pytest.mark.parametrize("name", ["LorentzLinear", "LorentzMLR", "PoincareFC", "PoincareMLR"])
def test_equal_weights_give_equal_values(name: str, curvature: float) -> None:
    torch.manual_seed(0)
    space = (Lorentz if name.startswith("Lorentz") else PoincareBall)(curvature)
    layer, theirs = getattr(nn, name)(5, 3, manifold=space), getattr(st.nn, name)(5, 3, curvature)
    v = torch.randn(20, 5) / 2
    x = nn.add_time(v, space) if isinstance(space, Lorentz) else space.expmap0(v)

    layer.load_state_dict(state_to_torch(theirs))
    torch.testing.assert_close(layer(x), torch.from_dlpack(theirs(native(x)).detach()))

    for parameter in layer.parameters():
        torch.nn.init.normal_(parameter, std=0.3)
    state_from_torch(theirs, layer.state_dict())
    torch.testing.assert_close(layer(x), torch.from_dlpack(theirs(native(x)).detach()))


def test_the_cone_losses_are_equal(curvature: float) -> None:
    torch.manual_seed(0)
    ball, target = PoincareBall(curvature), torch.rand(200) < 0.5
    parent, child = ball.expmap0(torch.randn(2, 200, 3) * torch.rand(200, 1))
    found = nn.EntailmentConeLoss(0.2, 1.5, manifold=ball)(parent, child, target)
    theirs = st.nn.EntailmentConeLoss(curvature, aperture=0.2, margin=1.5)
    expected = theirs(native(torch.cat([parent, child], 1)), native(target[:, None].float()))
    assert found.item() == pytest.approx(expected.item(), rel=1e-5)
