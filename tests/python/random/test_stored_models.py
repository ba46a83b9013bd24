"""A random model of built-in layers stays the same function in every way of storing and copying."""

import copy
import pickle
import random

import numpy as np
import pytest
from native_layers import LAYERS, input_of, make_unary

import spiraltorch as st
from spiraltorch import nn

WIDTH, ROWS = 4, 32  # each pooling of sequences halves the rows
NAMES = sorted(LAYERS.keys() - {"ModuleList"})  # which cannot be called
FOLLOWERS = [name for name in NAMES if LAYERS[name].takes != "indices"]

# Training on random data may clip points, or leave a layer without a gradient.
pytestmark = pytest.mark.filterwarnings("ignore::spiraltorch.ModelWarning")


def block(name):
    """Returns layers that map features to features, with the named layer among them."""
    row, ball, hyperboloid = LAYERS[name], st.PoincareBall(), st.Lorentz()
    if row.learns_curvature:
        space = make_unary(name, WIDTH, WIDTH)
        if row.gives == "ball":
            return [space.expmap0, space.logmap0]
        return [hyperboloid.lift, space.expmap0, nn.Linear(WIDTH + 1, WIDTH)]

    into = {"ball": [ball.expmap0], "hyperboloid": [hyperboloid.lift, hyperboloid.expmap0]}
    back = {"ball": [ball.logmap0], "hyperboloid": [nn.Linear(WIDTH + 1, WIDTH)]}
    options = {"Packed": {"token_dim": WIDTH}, "Flatten": {"input_shape": (1, WIDTH)}}
    layer = make_unary(name, WIDTH, WIDTH, {"seq_len": 2}, **options.get(name, {}))
    return [*into.get(row.takes, []), layer, *back.get(row.gives, [])]


def build(name, seed):
    """Returns a model with the named layer and three random ones, and the names of the four."""
    choose = random.Random(seed)
    names = [name, *choose.sample(FOLLOWERS, 3)]
    if LAYERS[name].takes != "indices":
        choose.shuffle(names)

    layers = []
    for one in names:
        parts = [*block(one), nn.Linear(WIDTH, WIDTH)]
        layers += [nn.Sequential(*parts)] if choose.random() < 0.5 else parts
    return nn.Sequential(*layers), names


def freeze_some(model, seed):
    choose = random.Random(seed)
    for parameter in model.parameters()[:-1]:
        parameter.requires_grad_(choose.random() < 0.7)
    return model


def trainer_of(model):
    return st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.01))


def train(model, x, steps):
    st.manual_seed(1)
    optimizer = st.optim.SGD(model.parameters(), lr=0.01)
    model.train()
    for _ in range(steps):
        optimizer.zero_grad()
        ((model(x) - 0.5) ** 2).mean().backward()
        optimizer.step()


def outputs(model, x):
    with st.no_grad():
        return model.eval()(x).numpy()


def loaded(model, new, path):
    model.save(path)
    new.load(path)
    return new


def from_arrays(model, new, path):
    new.load_state_dict({name: np.array(x.numpy()) for name, x in model.state_dict().items()})
    return new


def from_stored_state(model, new, path):
    st.save_safetensors(model.state_dict(), path)
    new.load(path)
    return new


def resumed(model, new, path):
    trainer_of(model).checkpoint(path, model)
    trainer_of(new).resume(path, new)
    return new


def opened(model, new, path):
    model.save(path)
    return nn.open(path)


def opened_checkpoint(model, new, path):
    trainer_of(model).checkpoint(path, model)
    return nn.open(path)


def pickled(model, new, path):
    return pickle.loads(pickle.dumps(model))


def deep_copy(model, new, path):
    return copy.deepcopy(model)


WAYS = [loaded, from_arrays, from_stored_state, resumed, pickled, deep_copy]
WAYS_WITHOUT_CODE = [opened, opened_checkpoint]


@pytest.mark.parametrize("name", NAMES)
def test_a_stored_model_predicts_and_trains_as_the_original(name, tmp_path):
    seed = NAMES.index(name)
    st.manual_seed(seed)
    model, names = build(name, seed)
    x = 0.3 * st.randn(ROWS, WIDTH)
    x = input_of(name, x) if LAYERS[name].takes == "indices" else x
    train(freeze_some(model, seed), x, 3)

    # `nn.open` cannot rebuild the class that gives a graph layer its edges.
    ways = WAYS if any(LAYERS[one].on_graph for one in names) else WAYS + WAYS_WITHOUT_CODE
    path = tmp_path / "model.safetensors"
    copies = [way(model, freeze_some(build(name, seed)[0], seed), path) for way in ways]

    before = outputs(model, x)
    train(model, x, 1)
    after = outputs(model, x)
    assert not np.array_equal(before, after)
    for way, other in zip(ways, copies, strict=True):
        np.testing.assert_allclose(outputs(other, x), before, 1e-5, 1e-6, err_msg=way.__name__)
        train(other, x, 1)
        np.testing.assert_allclose(outputs(other, x), after, 1e-5, 1e-6, err_msg=way.__name__)


def with_a_change(model, choose):
    """Changes one chain of the model, and keeps all shapes. The outputs may stay the same."""
    chain = choose.choice([m for m in model.modules() if isinstance(m, nn.Sequential)])
    place = choose.randrange(len(chain))
    kind = choose.choice(["append", "replace", "swap"])
    if kind == "append":
        chain.append(choose.choice([nn.Tanh(), nn.Dropout(0.5), nn.Sequential(nn.SiLU())]))
    elif kind == "replace" and not chain[place].parameters():
        chain[place] = choose.choice([nn.Sigmoid(), nn.Dropout(0.1)])
    else:
        chain[place], chain[0] = chain[0], chain[place]
    return model


@pytest.mark.parametrize("name", FOLLOWERS)
@pytest.mark.parametrize("way", [loaded, resumed])
def test_a_strict_load_gives_the_stored_function_or_refuses(name, way, tmp_path):
    seed = NAMES.index(name)
    st.manual_seed(seed)
    model, x, choose = build(name, seed)[0], 0.3 * st.randn(ROWS, WIDTH), random.Random(seed)
    refusals = 0
    for _ in range(8):
        try:
            changed = with_a_change(build(name, seed)[0], choose)
            way(model, changed, tmp_path / "model.safetensors")
        except st.InvalidArgument:
            refusals += 1
        else:
            np.testing.assert_allclose(outputs(changed, x), outputs(model, x), 1e-5, 1e-6)
    assert refusals > 0
