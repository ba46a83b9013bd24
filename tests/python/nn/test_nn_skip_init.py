"""Layers that skip their initialisation compute what was loaded, and nothing before."""

import contextlib
import copy
import functools
import pickle
import threading

import emulated_gpu
import numpy as np
import pytest
from native_layers import LAYERS as ROWS
from native_layers import first_result, input_of, make_layer

import spiraltorch as st
from spiraltorch import nn, optim

X = st.Tensor.randn(3, 4, seed=0) * 0.1
EDGES = st.SparseMatrix.from_edges([(0, 0), (0, 1), (1, 2), (2, 2)], 3)
BALL = st.PoincareBall()


def case(name, **options):
    """How the layer is made for some number of outputs, and what it is called with."""
    graph = [EDGES] if ROWS[name].on_graph else []
    return functools.partial(make_layer, name, 4, **options), input_of(name, X), *graph


# Each class with weights. A learnable curvature is a given value, which is not skipped.
LAYERS = {
    name: case(name)
    for name, row in ROWS.items()
    if not row.learns_curvature and make_layer(name, 4, 4).parameters()
}
LAYERS |= {
    "Linear zeros": case("Linear", init="zeros"),
    "Embedding std": case("Embedding", std=0.5),
    "TransformerBlock narrow": (lambda n: nn.TransformerBlock(4, 2, n), X[None]),
    "HyperbolicGraphConv ball": case("HyperbolicGraphConv", ball=BALL),
    "HyperbolicGraphAttention ball": case("HyperbolicGraphAttention", ball=BALL),
}


def skipped(make=nn.Linear, *arguments):
    with nn.skip_init():
        return make(*arguments or (4, 4))


def not_loaded(name=""):
    return pytest.raises(st.InvalidArgument, match=f"{name}.* has no values.*skip_init")


@pytest.mark.parametrize("outputs", [4, 6])
@pytest.mark.parametrize("name", LAYERS)
def test_a_loaded_layer_equals_the_saved_one(name, outputs, tmp_path):
    make, *inputs = LAYERS[name]
    saved = make(outputs)
    saved.save(tmp_path / "layer")
    before = st.rng_state()
    from_file, from_state = skipped(make, outputs), skipped(make, outputs)
    assert st.rng_state() == before
    assert repr(from_file) == repr(saved)

    from_file.load(tmp_path / "layer")
    from_state.load_state_dict(saved.state_dict())
    for layer in saved, from_file, from_state:
        first_result(layer(*inputs)).sum().backward()
    for layer in from_file, from_state:
        assert first_result(layer(*inputs)).tolist() == first_result(saved(*inputs)).tolist()
        for own, wanted in zip(layer.parameters(), saved.parameters(), strict=True):
            assert (own.manifold, own.grad.tolist()) == (wanted.manifold, wanted.grad.tolist())


@pytest.mark.parametrize("name", LAYERS)
def test_each_parameter_that_was_left_out_is_an_error(name, tmp_path):
    make, *inputs = LAYERS[name]
    state = {key: x for key, x in make(4).state_dict().items() if not key.endswith("::curvature")}
    for left_out, _ in make(4).named_parameters():
        layer = skipped(make, 4)
        if others := {key: value for key, value in state.items() if key != left_out}:
            assert layer.load_state_dict(others, strict=False).missing == [left_out]
        with not_loaded():
            layer(*inputs)
        with not_loaded(left_out):
            layer.state_dict()
        with not_loaded(left_out):
            layer.save(tmp_path / "layer")
        assert not (tmp_path / "layer").exists()

        layer.load_state_dict({left_out: state[left_out]}, strict=False)
        assert first_result(layer(*inputs)).shape == first_result(make(4)(*inputs)).shape


def step(weight):
    weight.grad = st.Tensor.ones(*weight.shape)
    optim.SGD([weight]).step()


USES = {
    "tolist": lambda w: w.tolist(),
    "element": lambda w: float(w.detach()[0, 0]),
    "rows": lambda w: w[:1],
    "clone": lambda w: w.clone(),
    "reshape": lambda w: w.detach().reshape(1, -1),
    "sum": lambda w: w + 1,
    "numpy": lambda w: w.detach().numpy(),
    "asarray": lambda w: np.asarray(w.detach()),
    "DLPack": lambda w: np.from_dlpack(w.detach()),
    "pickle": pickle.dumps,
    "part": lambda w: w.detach().__setitem__(slice(0, 1), 0.0),
    "one element": lambda w: w.detach().__setitem__((0, 0), 0.0),
    "in place": lambda w: w.detach().add_scaled_inplace(st.Tensor(*w.shape), 1.0),
    "itself": lambda w: w.detach().copy_(w.detach()),
    "optimiser": step,
    "group means": lambda w: BALL.group_means(w, [0] * w.rows),
    "index": lambda w: st.search.Index(w),
    "loader": lambda w: list(st.dataset.from_tensors(w.detach(), w.detach()).batched(2)),
    "from_pretrained": nn.PoincareEmbedding.from_pretrained,
}


@pytest.mark.parametrize("size", [4, 100])
@pytest.mark.parametrize("use", USES)
def test_no_use_sees_or_leaves_garbage(use, size):
    weight = skipped(nn.Linear, size, size).weight
    with not_loaded():
        USES[use](weight)
    assert repr(weight) == f"Parameter(<not loaded, shape ({size}, {size})>, Euclidean())"


def test_the_buffer_protocol_refuses_with_its_own_error():
    with pytest.raises(BufferError, match="has no values"):
        memoryview(skipped().weight)


def test_no_method_without_arguments_reads_missing_values():
    for name in dir(st.Tensor):
        weight = skipped().weight.detach()
        with contextlib.suppress(st.Error, TypeError, AttributeError):
            fills = name in ("zero_", "normal_", "uniform_")
            if name[0] != "_" and not fills and callable(found := getattr(weight, name)):
                found()
        with not_loaded():
            weight.tolist()


@pytest.mark.parametrize(
    "write",
    [
        lambda w: w.copy_(st.Tensor.full(4, 4, 2.0)),
        lambda w: w.fill_(2.0),
        lambda w: w.__setitem__(slice(None), st.Tensor.full(1, 4, 2.0)),
    ],
)
def test_a_write_of_all_elements_reaches_every_handle(write):
    layer = skipped()
    held = layer.weight.detach()
    with st.no_grad():
        write(layer.weight)
        layer.bias.fill_(1.0)
    assert held.tolist() == [[2.0] * 4] * 4
    assert layer([[1.0] * 4]).tolist() == [[9.0] * 4]


def test_loading_copies_the_state_and_a_failed_load_changes_nothing():
    layer, state = skipped(), nn.Linear(4, 4).state_dict()
    state = {name: value.clone() for name, value in state.items()}
    with pytest.raises(st.InvalidArgument, match="non-finite"):
        layer.load_state_dict(state | {"linear::bias": st.Tensor.full(1, 4, float("nan"))})
    with not_loaded():
        layer.weight.tolist()

    wanted = state["linear::weight"].tolist()
    layer.load_state_dict(state)
    state["linear::weight"].fill_(0.0)
    assert layer.weight.tolist() == wanted


def test_a_deep_copy_is_loaded_by_itself():
    layer = skipped()
    twin = copy.deepcopy(layer)
    twin.load_state_dict(nn.Linear(4, 4).state_dict())
    assert twin(X).shape() == (3, 4)
    with not_loaded():
        layer(X)


def test_a_prepared_model_resumes_from_a_checkpoint(tmp_path):
    def prepared(model):
        session = st.SpiralSession(device="cpu")
        return session.trainer(), session.prepare_module(model)

    (trainer, model), (other, resumed) = prepared(nn.Linear(4, 4)), prepared(skipped())
    with not_loaded():
        other.train_epoch(resumed, nn.MeanSquaredError(), [(X, X)])
    trainer.checkpoint(tmp_path / "run", model)
    other.resume(tmp_path / "run", resumed)
    for each, net in (trainer, model), (other, resumed):
        each.train_epoch(net, nn.MeanSquaredError(), [(X, X)])
    assert resumed(X).tolist() == model(X).tolist()


def test_given_values_and_buffers_are_kept():
    with nn.skip_init():
        own, ball = nn.Parameter(X), nn.LearnableBall(-1.0)
        table, places = nn.PoincareEmbedding.from_pretrained(X), nn.SinusoidalPositions(3, 4)
        unpickled = pickle.loads(pickle.dumps(table))
    assert own.tolist() == table.weight.tolist() == unpickled.weight.tolist() == X.tolist()
    assert ball.log_curvature.item() == 0
    assert places(st.Tensor(1, 4)).tolist() == [[0, 1, 0, 1]]


def test_a_layer_beyond_the_memory_can_be_described_but_no_invalid_one():
    assert skipped(nn.Linear, 2**19, 2**19).weight.shape() == (2**19, 2**19)
    with pytest.raises(st.InvalidArgument, match="input_dim"):
        skipped(nn.Linear, 0, 1)


def test_the_scope_nests_ends_with_an_error_and_belongs_to_its_thread():
    scope, made = nn.skip_init(), []
    with contextlib.suppress(KeyError), scope:
        with scope:
            thread = threading.Thread(target=lambda: made.append(nn.Linear(4, 4)))
            thread.start()
            thread.join()
        inside = nn.Linear(4, 4)
        raise KeyError
    assert made[0](X).rows == nn.Linear(4, 4)(X).rows == 3
    with not_loaded():
        inside(X)


ON_A_GPU = """
import pytest
from spiraltorch import nn
saved, x = nn.Linear(4, 4), st.Tensor.ones(8, 4)
with nn.skip_init():
    moved = nn.Linear(4, 4)
    with st.SpiralSession(device=device) as session:
        created = nn.Linear(4, 4)
session.prepare_module(moved)

trainer = st.ModuleTrainer(optimizer=st.optim.SGD(created.parameters()), device=device)
with pytest.raises(st.InvalidArgument, match="has no values"):
    trainer.train_epoch(created, nn.MeanSquaredError(), [(x, x)] * 4)
for layer in moved, created:
    for use in layer.weight.tolist, layer.weight.detach().__dlpack__, lambda: layer(x.to(device)):
        with pytest.raises(st.InvalidArgument, match="has no values"):
            use()
    layer.load_state_dict(saved.state_dict())
    assert (layer.weight.device, layer.weight.data()) == (device, saved.weight.data())
print(1)
"""


def test_on_a_gpu(gpu):
    assert emulated_gpu.run(gpu, ON_A_GPU) == 1
