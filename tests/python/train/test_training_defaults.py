"""Every native layer trains with a session's default tapes and with default Adam."""

import functools
import pickle
import tempfile
import warnings

import numpy as np
import pytest
from native_layers import LAYERS, TABLE, make_unary, public_layers

import spiraltorch as st
from spiraltorch import nn

DIM, CLASSES, ROWS, TRAINED = 16, 4, 900, 640


def projector():
    return nn.ZSpaceProjector(st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5))


def flat(*layers):
    return [*layers, nn.Linear(DIM, CLASSES)]


def in_ball(*layers):
    return [projector(), *layers, nn.PoincareMLR(DIM, CLASSES)]


def learnable(kind):
    """Maps features to a space of learnable curvature, and rescales it for fixed layers."""
    space = kind()
    return nn.Sequential(space, nn.ManifoldMap(space, "to_unit"))


def on_hyperboloid(*layers):
    return [learnable(nn.LearnableLorentz), *layers, nn.LorentzMLR(DIM, CLASSES)]


def of_tokens(*layers):
    """Each row is a sequence of two tokens."""
    inner = nn.Sequential(flat(nn.Linear(DIM // 2, DIM), *layers))
    return [nn.Packed(inner, token_dim=DIM // 2)]


def recorded(layers):
    outer = nn.Lambda(lambda x: layers(x))
    outer.layers = layers
    with tempfile.TemporaryDirectory() as folder:
        outer.save(f"{folder}/model", example=st.Tensor(2, DIM))
        return nn.open(f"{folder}/model")


def attention():
    return nn.Residual(nn.MultiheadAttention(DIM, 2))


def activations():
    return [nn.Relu(), nn.Gelu(), nn.Tanh(), nn.Sigmoid(), nn.LogSoftmax(), nn.Softmax()]


def model_around(name):
    """Puts a layer between a map to the space that it takes and a classifier of its output."""
    entrances = {"ball": [projector], "hyperboloid": [lambda: learnable(nn.LearnableLorentz)]}
    heads = {"features": nn.Linear, "ball": nn.PoincareMLR, "hyperboloid": nn.LorentzMLR}
    row, layer = LAYERS[name], make_unary(name, DIM, DIM, {"count": 3 * CLASSES})
    entrance = [make() for make in entrances.get(row.takes, [])]
    return [*entrance, layer, heads[row.gives](DIM, CLASSES)]


def layers_in(models):
    parts = (part for make in models.values() for part in nn.Sequential(make()).modules())
    return {type(part).__name__ for part in parts}


# Models that combine several layers. Every other layer gets a model of its own below.
MODELS = {
    "Linear": flat,
    "activations": lambda: flat(nn.Residual(nn.Sequential(nn.Linear(DIM, DIM), *activations()))),
    "LayerNorm": lambda: flat(nn.LayerNorm(DIM), nn.Dropout(0.1)),
    "MaxPool2d": lambda: flat(nn.Residual(make_unary("MaxPool2d", DIM, DIM))),  # it drops values
    "PoincareMLR": in_ball,
    "PoincareMLR after Linear": lambda: [nn.Linear(DIM, DIM), *in_ball()],
    "LearnableBall": lambda: [learnable(nn.LearnableBall), nn.PoincareMLR(DIM, CLASSES)],
    "ManifoldMap": lambda: [nn.ManifoldMap(st.PoincareBall(), "expmap0"), *in_ball()[1:]],
    "RecordedModule": lambda: [recorded(nn.Sequential(in_ball()))],
    "LorentzMLR": on_hyperboloid,
    "MultiheadAttention": lambda: of_tokens(
        nn.SinusoidalPositions(2, DIM), attention(), nn.FirstTokenPooling()
    ),
    "TransformerBlock": lambda: of_tokens(
        nn.LearnedPositions(2, DIM), nn.TransformerBlock(DIM, 2), nn.MeanPooling()
    ),
    "RotaryPositions": lambda: of_tokens(nn.RotaryPositions(DIM), attention(), nn.MeanPooling()),
    "GatedFeedForward": lambda: flat(
        nn.Residual(nn.Sequential(nn.RMSNorm(DIM), nn.GatedFeedForward(DIM, DIM), nn.SiLU()))
    ),
    "TiedLinear": lambda: of_tokens(
        attention(),  # lets the last token see the first half of the row
        nn.LastTokenPooling(),
        nn.TiedLinear(nn.Embedding(DIM, DIM)),
        lambda x: x / DIM**0.5,
    ),
    "Embedding": lambda: model_around("Embedding"),  # TiedLinear's model looks nothing up
}
for name in sorted(LAYERS.keys() - layers_in(MODELS) - {"ModuleList"}):
    MODELS[name] = functools.partial(model_around, name)


def predictions(make, x, y, trained, seed, with_adam):
    """Trains on the first rows for 20 epochs, and returns the classes of the others."""
    session = st.SpiralSession(device="cpu", seed=seed)
    model = nn.Sequential(make())
    if with_adam:
        trainer = session.trainer(st.optim.RiemannianAdam(model.parameters()))
    else:
        session.prepare_module(model)
        trainer = session.trainer()
    x, y = x.astype("f4"), y.astype("f4")
    batches = st.dataset.from_tensors(x[:trained], y[:trained]).shuffle(seed).batched(32)
    trainer.fit(model, nn.CrossEntropy(), batches, 20, progress=False)
    return np.array(st.predict(model, x[trained:]).classes)


def blobs(seed):
    """Rows of norm 4.5, like the pixels of small digits. The projector puts them at distance 9."""
    random = np.random.default_rng(seed)
    y = random.integers(CLASSES, size=ROWS)
    centres = np.kron(np.eye(CLASSES), np.ones(2))
    x = 0.5 + 1.2 * np.tile(centres, 2)[y] + 0.6 * random.normal(size=(ROWS, DIM))
    return x, y


def test_every_layer_has_a_model():
    missing = sorted(public_layers() - layers_in(MODELS) - {"Module", "ModuleList"})  # no forward
    assert not missing, f"add rows for {missing} to {TABLE}"


# The far rows make steps of SGD overshoot. Adam is slow there: see the next test.
@pytest.mark.parametrize(("with_adam", "scale"), [(False, 1), (False, 0.4), (True, 0.4)])
@pytest.mark.parametrize("name", MODELS)
def test_a_layer_trains_as_well_as_linear(name, with_adam, scale):
    for seed in range(3):
        x, y = blobs(seed)
        x *= scale
        linear = (predictions(flat, x, y, TRAINED, seed, with_adam) == y[TRAINED:]).mean()
        if name in LAYERS and LAYERS[name].takes == "indices":
            x = (y + CLASSES * (np.arange(ROWS) % 3))[:, None]
        found = predictions(MODELS[name], x, y, TRAINED, seed, with_adam)
        assert (found == y[TRAINED:]).mean() > max(0.85, linear - 0.06)


@pytest.mark.parametrize("seed", range(3))
def test_adam_classifies_far_points_from_shorter_normals(seed):
    def make():
        return [projector(), nn.PoincareMLR(DIM, CLASSES, gain=0.25)]

    x, y = blobs(seed)
    assert (predictions(make, x, y, TRAINED, seed, with_adam=True) == y[TRAINED:]).mean() > 0.9


@pytest.mark.parametrize("seed", range(5))
def test_tapes_find_a_rare_class_as_well_as_adam(seed):
    """Like spam among encoded texts: one point in eight, all at the radius of `NgramEncoder`."""
    random = np.random.default_rng(seed)
    y = random.random(3000) < 0.125
    x = random.normal(size=(3000, 256)) + 0.3 * y[:, None] + np.resize([0.6, -0.6], 256)
    x *= np.tanh(1) / np.linalg.norm(x, axis=1, keepdims=True)

    def f1(with_adam):
        found = predictions(lambda: [nn.PoincareMLR(256, 2)], x, y, 1500, seed, with_adam)
        return 2 * (found * y[1500:]).sum() / (found.sum() + y[1500:].sum())

    assert f1(with_adam=False) > max(0.9, f1(with_adam=True) - 0.03)


@pytest.mark.parametrize(("kind", "columns"), [(nn.PoincareMLR, 3), (nn.LorentzMLR, 4)])
def test_logit_scale_keeps_the_first_logits_and_multiplies_stored_ones(kind, columns):
    x = st.Tensor.rand(5, columns, seed=1) * 0.5
    x = st.Lorentz().project(x) if kind is nn.LorentzMLR else x
    st.manual_seed(0)
    plain = kind(3, 2)
    st.manual_seed(0)
    scaled = pickle.loads(pickle.dumps(kind(3, 2, logit_scale=10)))
    assert scaled(x).data() == pytest.approx(plain(x).data(), abs=1e-5)
    scaled.load_state_dict(plain.state_dict())
    assert scaled(x).data() == pytest.approx((10 * plain(x)).data(), abs=1e-5)
    for bad in (0, -1, np.inf, np.nan):
        with pytest.raises(ValueError, match="logit_scale: got"):
            kind(3, 2, logit_scale=bad)


def test_positions_start_at_the_scale_of_embeddings():
    st.manual_seed(0)
    tokens, positions = nn.Embedding(64, 64), nn.LearnedPositions(64, 64)
    assert np.std(positions.weight.data()) == pytest.approx(np.std(tokens.weight.data()), rel=0.1)


def test_divergence_warns_once():
    x, model = st.Tensor(8, 1, range(8)), nn.Linear(1, 1)
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.1))
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("default")
        trainer.fit(model, nn.MeanSquaredError(), [(x, 3 * x)], 15, progress=False)
    assert ["diverges" in str(warning.message) for warning in seen] == [True]
