"""No layer or loss disagrees in silence with its session or its points."""

import inspect
import re
import warnings

import pytest
from native_layers import HYPERBOLIC, TABLE, WITH_OWN_SPACE, make_layer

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
    differing = sorted(layers ^ {*WARNED, *REFUSED, *TRAINED, *GIVEN, *WITH_OWN_SPACE})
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


GIVE_BALL = giving("ball")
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
    differing = sorted(found ^ {*TAKERS, *TAKE_NO_POINTS, *WITH_OWN_SPACE})
    assert not differing, (
        f"{differing}: a layer needs a row with the spaces `takes` and `gives` in {TABLE}, "
        "and a loss needs one in TAKERS of this file"
    )


def points_of(space, columns):
    vectors = st.Tensor.randn(4, columns, seed=1) * 0.1
    is_ball = isinstance(space, st.PoincareBall | nn.LearnableBall)
    return space.expmap0(vectors if is_ball else space.lift(vectors[:, 1:]))


@pytest.mark.parametrize("name", TAKERS)
def test_points_of_another_space_are_refused(name):
    make, columns, uses = TAKERS[name]
    spaces = [(st.PoincareBall, nn.LearnableBall), (st.Lorentz, nn.LearnableLorentz)]
    own, other = spaces[:: -1 if name.startswith("Lorentz") else 1]
    refused = {
        rf"\[{name}\] .* curvature -0.5, but .* curvature -2: set its argu": [own[0](-2.0)],
        "to_unit": [own[1](-0.5)],
        "convert them with to_lorentz or to_poincare": [kind(-0.5) for kind in other],
    }
    for use in uses:
        use(make(-0.5), points_of(own[0](-0.5), columns))
        for message, wrong in refused.items():
            for space in wrong:
                with pytest.raises(st.InvalidArgument, match=message):
                    use(make(-0.5), points_of(space, columns))


def check_marked(take, taker_of_the_space, other_taker):
    take(taker_of_the_space)
    with pytest.raises(st.InvalidArgument, match="it is made for points"):
        take(other_taker)


def output_of(layer):
    row = HYPERBOLIC[type(layer).__name__]
    if row.takes == "indices":
        return layer([[0], [1], [2], [0]])
    return layer(ROWS, LOOPS) if row.on_graph else layer(ROWS)


@pytest.mark.parametrize("between", [lambda x: x, nn.Dropout(0.1), nn.Dropout(0.1).eval()])
@pytest.mark.parametrize("make", GIVE_BALL)
def test_every_layer_marks_its_points(make, between):
    points = between(output_of(make(-0.5)))
    check_marked(lambda layer: layer(points), nn.PoincareMLR(DIM, 2, -0.5), nn.PoincareMLR(DIM, 2))


def test_the_pairs_of_a_table_have_its_curvature():
    pairs, targets = nn.PoincareEmbedding(5, DIM, -0.5)([[0, 1]]), st.Tensor(1, 1)
    losses = nn.EntailmentConeLoss(-0.5), nn.EntailmentConeLoss()
    check_marked(lambda loss: loss(pairs, targets), *losses)


def test_a_layer_with_a_learnable_ball_takes_any_curvature():
    layer = nn.HyperbolicGraphConv(DIM, DIM, nn.LearnableBall())
    check_marked(
        lambda space: on_graph(layer, points_of(space, DIM)), st.PoincareBall(-3.0), st.Lorentz()
    )


def test_a_stored_model_of_a_learnable_curvature_predicts_inside_the_ball():
    model = nn.Sequential(nn.LearnableBall(-0.25), nn.PoincareMLR(DIM, 2)).eval()
    assert model(ROWS).tolist() == model[1](1 * model[0](ROWS)).tolist()
    with pytest.raises(st.InvalidArgument, match="outside the ball"):
        model(100 * ROWS)


def test_a_loss_sees_the_curvature_of_a_loaders_targets():
    batches = st.dataset.from_tensors(ROWS, points_of(st.PoincareBall(-0.1), DIM)).shuffle(0)
    arguments = nn.Linear(DIM, DIM), nn.PoincareDistanceLoss(), batches.batched(2)
    with pytest.raises(st.InvalidArgument, match="curvature -0.1"):
        st.ModuleTrainer().train_epoch(*arguments)
