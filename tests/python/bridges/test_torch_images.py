"""The native image layers and head give PyTorch's values and gradients, and exchange weights."""

import numpy as np
import pytest
from image_cases import CASES, layer_of, operands_of, results

import spiraltorch as st
from spiraltorch import nn

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from spiraltorch.torch import Lorentz, state_from_torch, state_to_torch  # noqa: E402
from spiraltorch.torch.nn import HyperbolicHead  # noqa: E402

TWINS = {
    "BatchNorm": torch.nn.BatchNorm2d,
    "GlobalAvgPool2d": lambda: torch.nn.AdaptiveAvgPool2d(1),
}


def as_rows(images):
    return (images.movedim(1, -1) if images.ndim == 4 else images).flatten(1).detach().numpy()


@pytest.mark.filterwarnings("ignore:Using padding='same'")
@pytest.mark.parametrize("relu", [False, True])
@pytest.mark.parametrize("case", CASES, ids=str)
def test_values_and_gradients_are_those_of_pytorch(case, relu):
    name, arguments, options, _ = case
    ours = layer_of(case)
    theirs = (TWINS.get(name) or getattr(torch.nn, name))(*arguments, **options)
    theirs.load_state_dict(state_to_torch(ours))
    theirs.momentum = None  # a batch norm then averages its first batches, as ours does
    x, g = (torch.from_numpy(a).movedim(-1, 1).contiguous() for a in operands_of(ours))
    y = theirs(x.requires_grad_())
    y = y.relu() if relu else y
    y.backward(g.view_as(y))

    # The gradients take the way of the weights into the native layout.
    gradients = {name: p.grad for name, p in theirs.named_parameters()}
    if theirs.state_dict():
        state_from_torch(ours, theirs.state_dict() | gradients)
    state = ours.state_dict() | (
        {"num_batches_tracked": st.ones(1, 1)} if name == "BatchNorm" else {}
    )
    expected = [as_rows(y), as_rows(x.grad), *(v.tolist() for v in state.values())]
    for found, wanted in zip(results(case, "cpu", relu), expected, strict=True):
        np.testing.assert_allclose(
            np.reshape(found, np.shape(wanted)), wanted, rtol=1e-4, atol=1e-4
        )


def test_a_trained_network_comes_from_pytorch_and_returns():
    torch.manual_seed(0)

    def network(kit, norm, **first):
        layers = kit.Conv2d(3, 4, 3, **first), norm(4), kit.ReLU(), kit.MaxPool2d(2)
        return kit.Sequential(*layers, kit.Flatten(), kit.Linear(24, 5))

    theirs, again = (network(torch.nn, torch.nn.BatchNorm2d) for _ in range(2))
    x = torch.randn(6, 3, 8, 6) * 3 + 1
    theirs(x)
    ours = network(nn, nn.BatchNorm, input_shape=(8, 6, 3))
    state_from_torch(ours, theirs.state_dict())
    again.load_state_dict(state_to_torch(ours))

    expected = theirs.eval()(x).detach()
    found = st.predict(ours, x.movedim(1, -1).numpy()).outputs
    np.testing.assert_allclose(found.numpy(), expected, atol=1e-5)
    assert torch.equal(again.eval()(x), expected)


def test_weights_after_images_without_flatten_are_refused():
    model = nn.Sequential(nn.Conv2d(1, 4, 3, input_shape=(5, 4)), nn.ReLU(), nn.Linear(24, 2))
    with pytest.raises(st.InvalidArgument, match=r"put nn.Flatten\(\) before"):
        state_to_torch(model)


@pytest.mark.parametrize("scale", [0.0, 0.1, 300.0])
@pytest.mark.parametrize("curvature", [-1.0, -0.3])
@pytest.mark.parametrize("options", [{}, {"bias": False}, {"max_norm": 1.0}, {"max_norm": 3.0}])
def test_the_heads_have_equal_logits_and_gradients(options, curvature, scale):
    torch.manual_seed(0)
    theirs = HyperbolicHead(12, 5, manifold=Lorentz(curvature), **options)
    for parameter in theirs.parameters():
        torch.nn.init.normal_(parameter, std=0.5)
    ours = nn.HyperbolicHead(12, 5, curvature=curvature, **options)
    state_from_torch(ours, theirs.state_dict())
    x, g = (scale * torch.randn(7, 12)).requires_grad_(), torch.randn(7, 5)
    y = theirs(x)
    y.backward(g)

    # At the native head's fixed offset, the bias grows with the length of the normal.
    weight, bias = theirs.weight.detach(), theirs.bias
    along = 0 if bias is None else (bias.grad * bias.detach() / weight.square().sum(1))[:, None]
    native = st.Tensor(x.detach())
    found = [ours(native), ours.backward(native, st.Tensor(g)), ours.weight.grad.T]
    for a, b in zip(found, (y.detach(), x.grad, theirs.weight.grad + along * weight), strict=True):
        np.testing.assert_allclose(a.tolist(), b, atol=1e-4 * b.abs().max().item() + 1e-7)
