"""`state_to_torch` gives each weight its shape in PyTorch, and each manifold its curvature."""

import pytest

import spiraltorch as st
from spiraltorch import nn

torch = pytest.importorskip("torch")

from spiraltorch.torch import Lorentz, geoopt, state_from_torch, state_to_torch  # noqa: E402
from spiraltorch.torch import nn as layers  # noqa: E402


def assert_equal_outputs(ours, theirs, x):
    expected = torch.from_dlpack(ours(x).detach())
    torch.testing.assert_close(theirs(torch.from_dlpack(x)), expected, atol=1e-5, rtol=1e-4)


def test_rms_norm_goes_to_pytorch_and_back():
    ours, theirs, back = nn.RMSNorm(8), torch.nn.RMSNorm(8), nn.RMSNorm(8)
    ours.load_state_dict({"rms_norm::weight": st.Tensor.randn(1, 8, seed=0)})
    theirs.load_state_dict(state_to_torch(ours))
    state_from_torch(back, theirs.state_dict())
    for layer in ours, back:
        assert_equal_outputs(layer, theirs, st.Tensor.randn(3, 8, seed=1))


@pytest.mark.parametrize("name", ["LorentzLinear", "LorentzMLR", "PoincareFC", "PoincareMLR"])
@pytest.mark.parametrize("is_nested", [False, True])
def test_a_layer_of_the_default_curvature_adopts_ours(name, is_nested):
    ours, theirs = getattr(nn, name)(4, 3, -4.0), getattr(layers, name)(4, 3)
    if is_nested:
        ours, theirs = nn.Sequential([ours]), torch.nn.Sequential(theirs)
    theirs.load_state_dict(state_to_torch(ours))
    v, space = 0.2 * st.Tensor.randn(5, 4, seed=0), st.Lorentz(-4.0)
    x = space.expmap0(space.lift(v)) if "Lorentz" in name else st.PoincareBall(-4.0).expmap0(v)
    assert_equal_outputs(ours, theirs, x)
    state_from_torch(ours, state_to_torch(ours))


@pytest.mark.parametrize(
    "make",
    [lambda k: Lorentz(torch.tensor(k, requires_grad=True)), lambda k: geoopt.Lorentz(-1 / k)],
)
def test_a_twin_that_cannot_adopt_the_curvature_must_have_it(make):
    state = state_to_torch(nn.LorentzLinear(3, 4, -0.25))
    twin = layers.LorentzLinear(3, 4, manifold=make(-0.25))
    twin.load_state_dict(state)
    assert torch.equal(twin.weight, state["weight"])
    with pytest.raises(RuntimeError, match="Unexpected key.*manifold.fixed_curvature"):
        layers.LorentzLinear(3, 4, manifold=make(-1.0)).load_state_dict(state)


def test_the_curvature_survives_safetensors():
    files = pytest.importorskip("safetensors.torch")
    state = files.load(files.save(state_to_torch(nn.PoincareMLR(4, 3, -4.0))))
    twin, other = layers.PoincareMLR(4, 3), nn.PoincareMLR(4, 3)
    twin.load_state_dict(state)
    assert twin.manifold.curvature == -4

    before = state_to_torch(other)
    with pytest.raises(st.InvalidArgument, match="is -4, but the module has the curvature -1"):
        state_from_torch(other, state)
    torch.testing.assert_close(state_to_torch(other), before, rtol=0, atol=0)


def test_two_fixed_curvatures_for_one_manifold_are_refused():
    state = state_to_torch(nn.ModuleList([nn.LorentzMLR(4, 3, k) for k in (-1.0, -4.0)]))
    shared = Lorentz()
    twin = torch.nn.ModuleList(layers.LorentzMLR(4, 3, manifold=shared) for _ in range(2))
    with pytest.raises(RuntimeError, match="is -1 and .* is -4, .* separate manifolds"):
        twin.load_state_dict(state, strict=False)


@pytest.mark.parametrize("max_norm", [None, 2.0])
def test_the_offset_of_a_native_head_is_a_bias_in_pytorch(max_norm):
    ours, back = (nn.HyperbolicHead(4, 3, curvature=-0.3, max_norm=max_norm) for _ in range(2))
    ours.offset.detach().fill_(3.0)
    state, theirs = state_to_torch(ours), layers.HyperbolicHead(4, 3, max_norm=max_norm)
    assert state.keys() == theirs.state_dict().keys()
    theirs.load_state_dict(state)
    state_from_torch(back, theirs.state_dict())
    for head in ours, back:
        assert_equal_outputs(head, theirs, st.Tensor.randn(5, 4, seed=1))


def test_a_head_that_the_default_step_has_scaled_is_refused_until_it_gets_pytorchs_state():
    x, ours, theirs = (
        st.Tensor.randn(8, 4, seed=1),
        nn.HyperbolicHead(4, 4),
        layers.HyperbolicHead(4, 4),
    )
    st.ModuleTrainer().train_epoch(ours, nn.MeanSquaredError(), [(x * 9, x + 50)])
    with pytest.raises(st.InvalidArgument, match="has set the buffer .*input_mean"):
        state_to_torch(ours)
    state_from_torch(ours, theirs.state_dict())
    assert_equal_outputs(ours, theirs, x)


def test_an_opened_model_has_the_state_of_its_class(tmp_path):
    class Scaled(nn.Module):
        def __init__(self):
            super().__init__()
            self.body = nn.Sequential(nn.Linear(2, 2), lambda h: h * self.gain)
            self.gain = nn.Parameter(st.Tensor.full(1, 2, 3))

        def forward(self, x):
            return self.body(x)

    model = Scaled()
    model.save(tmp_path / "model", example=st.Tensor(2, 2))
    torch.testing.assert_close(state_to_torch(nn.open(tmp_path / "model")), state_to_torch(model))


GRAPH_LAYERS = {
    "convolution with a learnable ball": lambda: nn.HyperbolicGraphConv(3, 4, nn.LearnableBall()),
    "attention": lambda: nn.GraphAttention(3, 4),
    "attention with two heads": lambda: nn.GraphAttention(3, 4, heads=2),
    "hyperbolic attention": lambda: nn.HyperbolicGraphAttention(3, 4),
    "attention with a learnable ball": lambda: nn.HyperbolicGraphAttention(
        3, 4, nn.LearnableBall()
    ),
}


@pytest.mark.parametrize("name", GRAPH_LAYERS)
def test_the_state_of_a_graph_layer_has_all_its_numbers_and_loads_again(name):
    def numbers(state):
        return sorted(x for y in state.values() for x in torch.from_dlpack(y).flatten().tolist())

    ours, back = GRAPH_LAYERS[name](), GRAPH_LAYERS[name]()
    expected = {
        key: st.Tensor.randn(*value.shape, seed=seed)
        for seed, (key, value) in enumerate(ours.state_dict().items())
        if not key.endswith("ball_curvature")
    }
    ours.load_state_dict(expected)
    state = state_to_torch(ours)
    assert numbers(state) == numbers(expected)

    state_from_torch(back, state)
    for key, value in expected.items():
        assert back.state_dict()[key].tolist() == value.tolist()
