"""No layer disagrees in silence with its session or with its neighbour."""

import inspect
import re
import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn

DIM = 3


def projector(curvature, inverse=False):
    encoder = st.LanguageWaveEncoder(curvature, 0.5)
    return nn.ZSpaceProjector(st.OpenTopos(curvature), encoder, inverse=inverse)


def graph_layers(kind):
    return {
        "ball": lambda c: kind(DIM, DIM, st.PoincareBall(c)),
        "output_ball": lambda c: kind(DIM, DIM, nn.LearnableBall(), output_ball=st.PoincareBall(c)),
    }


# For each class, makers of a layer of some curvature, by the argument that sets it.
WARNED = {
    "PoincareLinear": {"curvature": lambda c: nn.PoincareLinear(DIM, DIM, c, bias=False)},
    "PoincareFC": {"curvature": lambda c: nn.PoincareFC(DIM, DIM, c)},
    "PoincareMLR": {"curvature": lambda c: nn.PoincareMLR(DIM, DIM, c)},
    "LorentzLinear": {"curvature": lambda c: nn.LorentzLinear(DIM, DIM, c)},
    "LorentzMLR": {"curvature": lambda c: nn.LorentzMLR(DIM, DIM, c)},
    "ZSpaceProjector": {"topos": projector},
    "HyperbolicGraphConv": graph_layers(nn.HyperbolicGraphConv),
    "HyperbolicGraphAttention": graph_layers(nn.HyperbolicGraphAttention),
}
# These have a parameter in the ball, whose tape cannot have the session's curvature.
REFUSED = {
    "PoincareLinear": lambda c: nn.PoincareLinear(DIM, DIM, c),
    "PoincareBatchNorm": lambda c: nn.PoincareBatchNorm(DIM, c),
    "PoincareEmbedding": lambda c: nn.PoincareEmbedding(5, DIM, c),
}
TRAINED = {"LearnableBall", "LearnableLorentz"}


class Own(nn.Module):
    def __init__(self, layer):
        super().__init__()
        self.parts = nn.ModuleList([nn.Linear(1, 1), layer])


def test_every_layer_with_a_curvature_has_a_row():
    layers = {
        name
        for name, kind in vars(nn).items()
        if inspect.isclass(kind) and issubclass(kind, nn.Module)
        if re.search("curvature|ball|topos|manifold", f"{kind.__init__.__doc__} {dir(kind)}", re.I)
    }
    assert layers == {*WARNED, *REFUSED, *TRAINED}


@pytest.mark.parametrize(("wrap", "path"), [(lambda layer: layer, ""), (Own, " 'parts.1'")])
@pytest.mark.parametrize(("name", "argument"), [(n, a) for n in WARNED for a in WARNED[n]])
def test_prepare_module_names_the_layer_and_its_argument(name, argument, wrap, path):
    session, make = st.SpiralSession(device="cpu", curvature=-0.1), WARNED[name][argument]
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("always")
        session.prepare_module(wrap(make(-0.1)))
        assert seen == []
        model = session.prepare_module(wrap(make(-1.0)))
    (message,) = (str(warning.message) for warning in seen)
    assert f"{name}{path} has the curvature -1, but the session has -0.1" in message
    assert f"`{argument}`" in message and all(p.tape for p in model.parameters())


@pytest.mark.parametrize("name", REFUSED)
def test_points_of_another_curvature_are_refused(name):
    with pytest.raises(st.InvalidArgument, match="expected the session's"):
        st.SpiralSession(device="cpu", curvature=-0.1).prepare_module(REFUSED[name](-1.0))


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("name", sorted(TRAINED))
def test_a_trained_curvature_may_start_anywhere(name):
    model = nn.Sequential(getattr(nn, name)(-2.0))
    assert st.SpiralSession(device="cpu").prepare_module(model) is model


BOTH_SIDES = [
    REFUSED["PoincareLinear"],
    REFUSED["PoincareBatchNorm"],
    WARNED["PoincareFC"]["curvature"],
]
GIVE_BALL = [
    *BOTH_SIDES,
    REFUSED["PoincareEmbedding"],
    projector,
    *WARNED["HyperbolicGraphConv"].values(),
]
TAKE_BALL = [
    *BOTH_SIDES,
    WARNED["PoincareMLR"]["curvature"],
    WARNED["HyperbolicGraphAttention"]["ball"],
    lambda c: projector(c, inverse=True),
]
LORENTZ = [WARNED[name]["curvature"] for name in ("LorentzLinear", "LorentzMLR")]
PAIRS = [(a, b) for a in GIVE_BALL for b in TAKE_BALL] + [(LORENTZ[0], b) for b in LORENTZ]
CHAINS = [
    lambda a, b: nn.Sequential(a, b),
    lambda a, b: nn.Sequential(a).append(b),
    lambda a, b: nn.Sequential(nn.Sequential(nn.Tanh(), a), nn.Packed(nn.Sequential(b))),
]


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("chain", CHAINS)
def test_neighbours_of_different_curvatures_get_a_warning(chain):
    for first, second in PAIRS:
        chain(first(-0.5), second(-0.5))
        with pytest.warns(RuntimeWarning, match="layer 1, .* curvature -1, but .* curvature -0.5"):
            chain(first(-0.5), second(-1.0))


@pytest.mark.filterwarnings("error")
def test_neighbours_of_different_models_get_a_warning():
    with pytest.warns(RuntimeWarning, match="of the hyperboloid .* of the ball .* to_lorentz"):
        nn.Sequential(projector(-1.0), LORENTZ[1](-1.0))
    nn.Sequential(projector(-1.0, inverse=True), projector(-0.5))  # through the tangent space


def test_a_learnable_space_must_be_of_the_next_layers_kind():
    with pytest.warns(RuntimeWarning, match="convert them with to_lorentz"):
        nn.Sequential(nn.LearnableBall(), nn.LorentzMLR(DIM, DIM))


def test_a_learnable_curvature_is_compared_only_if_it_is_frozen():
    """Training changes it, and the copy of a trained model is built again."""
    ball = nn.LearnableBall(-0.1)
    nn.Sequential(ball, nn.PoincareMLR(DIM, DIM))
    ball.log_curvature.requires_grad_(False)
    with pytest.warns(RuntimeWarning, match="set its argument `curvature`"):
        nn.Sequential(ball, nn.PoincareMLR(DIM, DIM))
