"""No layer or loss disagrees in silence with its session, its neighbour or its points."""

import inspect
import re
import warnings

import pytest
from native_layers import HYPERBOLIC, TABLE, make_layer

import spiraltorch as st
from spiraltorch import nn

DIM = 3


def projector(curvature, inverse=False):
    encoder = st.LanguageWaveEncoder(curvature, 0.5)
    return nn.ZSpaceProjector(st.OpenTopos(curvature), encoder, inverse=inverse)


def makers_of(name, **options):
    """Functions that make the layer for a curvature, by the argument that sets it."""
    return {
        argument: lambda c, given=given: make_layer(name, DIM, DIM, **given(c), **options)
        for argument, given in HYPERBOLIC[name].curvatures.items()
    }


def has_points(layer):
    return any(isinstance(p.manifold, st.PoincareBall | st.Lorentz) for p in layer.parameters())


TRAINED = {name for name, row in HYPERBOLIC.items() if row.learns_curvature}
GIVEN = {name for name, row in HYPERBOLIC.items() if not row.curvatures}
FIXED = {name: row for name, row in HYPERBOLIC.items() if name not in TRAINED | GIVEN}
MAKERS = {name: next(iter(makers_of(name).values())) for name in FIXED}

# These have a parameter on the manifold, whose tape cannot have the session's curvature.
REFUSED = {name: make for name, make in MAKERS.items() if has_points(make(-1.0))}
WARNED = {
    name: makers_of(name, **row.without_points)
    for name, row in FIXED.items()
    if name not in REFUSED or row.without_points
}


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
    differing = sorted(layers ^ {*WARNED, *REFUSED, *TRAINED, *GIVEN})
    assert not differing, f"{differing} need rows with the spaces `takes` and `gives` in {TABLE}"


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


def giving(space):
    names = (name for name, row in FIXED.items() if row.gives == space)
    return [make for name in names for make in makers_of(name).values()]


def taking(space):
    return [MAKERS[name] for name, row in FIXED.items() if row.takes == space]


GIVE_BALL = giving("ball")
TAKE_BALL = [*taking("ball"), lambda c: projector(c, inverse=True)]
PAIRS = [(a, b) for a in GIVE_BALL for b in TAKE_BALL]
PAIRS += [(a, b) for a in giving("hyperboloid") for b in taking("hyperboloid")]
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
        nn.Sequential(projector(-1.0), MAKERS["LorentzMLR"](-1.0))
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


ROWS = st.Tensor.randn(4, DIM, seed=0) * 0.1
LOOPS = st.SparseMatrix.from_edges([(i, i) for i in range(4)], 4)


def on_graph(layer, x):
    return layer(x, LOOPS)


def called(layer, x):
    return layer(x)


def loss_uses(target):
    return [
        lambda loss, x: loss(x, target),
        lambda loss, x: loss.backward(x, target),
        lambda loss, x: loss.weighted(x, target, st.Tensor.ones(4, 1)),
    ]


# For each class that takes points: its maker, the columns of its points, and the ways to call it.
TAKERS = {
    name: (MAKERS[name], DIM + (row.takes == "hyperboloid"), [on_graph if row.on_graph else called])
    for name, row in FIXED.items()
    if row.takes in ("ball", "hyperboloid")
}
TAKERS |= {
    "ZSpaceProjector": (lambda c: projector(c, inverse=True), DIM, [called]),
    "PoincareDistanceLoss": (
        nn.PoincareDistanceLoss,
        DIM,
        [*loss_uses(ROWS), lambda loss, x: loss(ROWS, x)],
    ),
    "HyperbolicCrossEntropy": (nn.HyperbolicCrossEntropy, DIM, loss_uses(st.Tensor(4, DIM))),
    "EntailmentConeLoss": (nn.EntailmentConeLoss, 4, loss_uses(st.Tensor(4, 1))),
}
TAKE_NO_POINTS = {name for name, row in HYPERBOLIC.items() if row.takes in ("indices", "features")}


def test_every_layer_and_loss_with_a_curvature_is_given_points():
    found = {
        name
        for name, kind in vars(nn).items()
        if inspect.isclass(kind) and issubclass(kind, nn.Module | nn.Loss)
        if re.search("curvature|ball|topos|manifold", f"{kind.__init__.__doc__} {dir(kind)}", re.I)
    }
    differing = sorted(found ^ {*TAKERS, *TAKE_NO_POINTS})
    assert not differing, (
        f"{differing}: a layer needs a row with the spaces `takes` and `gives` in {TABLE}, "
        "and a loss needs one in TAKERS of this file"
    )


def points_of(space, columns):
    return space.expmap0(st.Tensor.randn(4, columns, seed=1) * 0.1)


def messages_of(action, *arguments):
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("default")
        warnings.filterwarnings("ignore", ".*on the boundary of the ball")
        for _ in range(2):
            action(*arguments)
    return [str(warning.message) for warning in seen]


@pytest.mark.parametrize("name", TAKERS)
def test_points_of_another_space_get_one_warning(name):
    make, columns, uses = TAKERS[name]
    spaces = [(st.PoincareBall, nn.LearnableBall), (st.Lorentz, nn.LearnableLorentz)]
    own, other = spaces[:: -1 if name.startswith("Lorentz") else 1]
    for use in uses:
        for points in points_of(own[0](-0.5), columns), points_of(own[1](-2.0), columns):
            assert messages_of(use, make(-0.5), points) == []
        assert messages_of(use, make(-0.5), points_of(own[0](-2.0), columns) * 1) == []

        (message,) = messages_of(use, make(-0.5), points_of(own[0](-2.0), columns))
        assert re.match(
            rf"\[{name}\] .* curvature -0.5, but .* curvature -2: set its argu", message
        )
        for kind in other:
            (message,) = messages_of(use, make(-0.5), points_of(kind(-0.5), columns))
            assert "convert them with to_lorentz or to_poincare" in message


def output_of(layer):
    row = HYPERBOLIC[type(layer).__name__]
    if row.takes == "indices":
        return layer([[0], [1], [2], [0]])
    return layer(ROWS, LOOPS) if row.on_graph else layer(ROWS)


@pytest.mark.parametrize("between", [lambda x: x, nn.Dropout(0.1), nn.Dropout(0.1).eval()])
@pytest.mark.parametrize("make", GIVE_BALL)
def test_every_layer_marks_its_points(make, between):
    points = between(output_of(make(-0.5)))
    assert messages_of(nn.PoincareMLR(DIM, 2, -0.5), points) == []
    assert len(messages_of(nn.PoincareMLR(DIM, 2), points)) == 1


def test_the_pairs_of_a_table_have_its_curvature():
    pairs, targets = nn.PoincareEmbedding(5, DIM, -0.5)([[0, 1]]), st.Tensor(1, 1)
    assert messages_of(nn.EntailmentConeLoss(-0.5), pairs, targets) == []
    assert len(messages_of(nn.EntailmentConeLoss(), pairs, targets)) == 1


def test_a_layer_with_a_learnable_ball_takes_any_curvature():
    layer = nn.HyperbolicGraphConv(DIM, DIM, nn.LearnableBall())
    assert messages_of(on_graph, layer, points_of(st.PoincareBall(-3.0), DIM)) == []
    assert messages_of(nn.PoincareMLR(DIM, 2, -3.0), on_graph(layer, ROWS)) == []
    assert len(messages_of(on_graph, layer, points_of(st.Lorentz(), DIM))) == 1


@pytest.mark.parametrize("first", [projector(-0.5), st.PoincareBall(-0.5).expmap0])
def test_a_chain_warns_when_it_is_built_if_it_can_and_when_it_is_called(first):
    with pytest.warns(RuntimeWarning, match="curvature -1, but .* curvature -0.5") as seen:
        nn.Sequential(first, nn.PoincareMLR(DIM, 2))(ROWS)
    assert len(seen) == 1 + isinstance(first, nn.ZSpaceProjector)


def test_a_loss_sees_the_curvature_of_a_loaders_targets():
    batches = st.dataset.from_tensors(ROWS, points_of(st.PoincareBall(-0.1), DIM)).shuffle(0)
    arguments = nn.Linear(DIM, DIM), nn.PoincareDistanceLoss(), batches.batched(2)
    assert len(messages_of(st.ModuleTrainer().train_epoch, *arguments)) == 1
