"""Numbers, vectors and matrices have NumPy's shapes, wherever they go."""

import copy
import pickle

import numpy as np
import pytest
from random_programs import check_gradients

import spiraltorch as st
from spiraltorch import nn

ARRAYS = {"number": np.float32(2), "one": np.float32([2]), "vector": np.float32([1, 2, 3])}
ARRAYS |= {"row": np.float32([[1, 2, 3]]), "column": np.float32([[1], [2], [3]])}
KINDS = {"Tensor": st.tensor, "IndexTensor": lambda a: st.tensor(a).long()}
KINDS |= {"Mask": lambda a: st.tensor(a) > 0, "Parameter": lambda a: nn.Parameter(st.tensor(a))}
each_shape = pytest.mark.parametrize("array", ARRAYS.values(), ids=ARRAYS)

X = np.random.default_rng(0).normal(size=(7, 3)).astype(np.float32)
Y = X @ np.float32([2, -1, 0.5])
LABELS = np.array([0, 2, 1, 1, 0, 2, 1])


@pytest.mark.parametrize("first_seed", range(0, 200, 50))
def test_random_programs_give_numpys_shapes_values_and_slopes(first_seed):
    for seed in range(first_seed, first_seed + 50):
        check_gradients(seed)


@each_shape
@pytest.mark.parametrize("kind", KINDS)
def test_copies_and_conversions_keep_the_shape(kind, array, device):
    x = KINDS[kind](array)
    twins = [copy.copy(x), copy.deepcopy(x), pickle.loads(pickle.dumps(x)), x.float(), x.long()]
    twins += [x.numpy(), np.array(x.tolist()), st.Tensor(x)]
    with st.no_grad():
        twins += [np.asarray(x), memoryview(x)]
    if kind != "Mask":
        there = x.to(device)
        twins += [there, there.cpu(), there.numpy(), np.asarray(there.data), x.data]
        twins.append(np.from_dlpack(x.data))
    assert {twin.shape for twin in twins} == {array.shape}
    assert repr(x).count("[") == repr(array.tolist()).count("[")


@each_shape
def test_files_keep_the_shape(array, tmp_path):
    st.tensor(array).save(tmp_path / "one")
    st.save_safetensors({"x": st.tensor(array), "array": np.array(array)}, tmp_path / "all")
    found = [st.Tensor.load(tmp_path / "one"), *st.load_safetensors(tmp_path / "all").values()]
    assert [x.tolist() for x in found] == [array.tolist()] * 3


@each_shape
def test_a_custom_function_sees_the_shape(array):
    class Square(st.autograd.Function):
        @staticmethod
        def forward(ctx, x):
            ctx.save_for_backward(x)
            return x * x

        @staticmethod
        def backward(ctx, gradient):
            assert gradient.shape == ctx.saved_tensors[0].shape == array.shape
            return 2 * ctx.saved_tensors[0] * gradient

    x = st.tensor(array, requires_grad=True)
    assert Square.apply(x).shape == array.shape and st.autograd.gradcheck(Square.apply, x)


def test_a_vector_has_no_rows_and_a_number_no_items():
    for kind, name in [(kind, name) for kind in KINDS.values() for name in ("T", "rows", "cols")]:
        with pytest.raises(st.InvalidArgument, match=r"`v\[:, None\]`"):
            getattr(kind(ARRAYS["vector"]), name)
    for use in (len, iter, lambda x: x[0]):
        with pytest.raises((TypeError, IndexError), match=r"item\(\)"):
            use(st.tensor(2.0))


@pytest.mark.parametrize("flat", [Y, Y.tolist(), st.tensor(Y)], ids=["array", "list", "Tensor"])
@pytest.mark.parametrize("is_tracked", [False, True])
def test_a_vector_beside_a_column_is_refused(flat, is_tracked):
    column = st.tensor(Y[:, None], requires_grad=is_tracked)
    for combine in (
        lambda: column - flat,
        lambda: flat * column,
        lambda: column == flat,
        lambda: np.maximum(column, flat),
        lambda: st.where(column > 0, flat, 0),
        lambda: st.tensor(Y, requires_grad=is_tracked) - Y[:, None],
    ):
        with pytest.raises(st.InvalidArgument, match=r"vector \(7,\) beside a column \(7, 1\)"):
            combine()


# Writes


def test_a_write_to_a_state_is_refused():
    copied, tape = nn.Linear(2, 2).state_dict()["linear::bias"], st.Hypergrad(-1.0, 0.1, 1, 2)
    for write in (lambda v: v.__setitem__(0, 7), st.Tensor.zero_, lambda v: v.add_(1), tape.apply):
        for selection in copied, copied[:1]:
            with pytest.raises(st.InvalidArgument, match="read-only copy"):
                write(selection)


def test_augmented_operators_write_in_place_and_through_a_subscript():
    array = np.zeros((2, 2), np.float32)
    x = same = st.from_numpy(array)
    x += 1
    x[0] *= 3
    x[1, 1] -= 5
    x[x > 2] /= 2
    assert x is same and array.tolist() == [[1.5, 1.5], [1, -4]]


def test_a_write_fails_if_a_gradient_needs_the_old_values():
    w, h = st.ones(2, requires_grad=True), st.ones(2)
    with pytest.raises(st.InvalidArgument, match=r"saved by a live graph.*`h = h \+ "):
        h += w * h


def test_a_selection_may_become_a_leaf_or_a_buffer():
    w, layer = st.ones(2, 2)[0].requires_grad_(), nn.Tanh()
    with st.no_grad():
        for p in [w]:
            p -= 1
    layer.register_buffer("mean", st.ones(2, 2)[0])
    layer.load_state_dict({"mean": [[3, 4]]})
    assert w.tolist() == [0, 0] and layer.state_dict()["mean"].tolist() == [3, 4]


# Constructors


@pytest.mark.parametrize(
    "given", [(4,), (2, 9, 3), (5, 0, -2), (3, 3), (0, 1, 0.25), (2.5,), (2**40, 2**40 + 2)]
)
def test_arange_is_numpys(given, device):
    made, expected = st.arange(*given, device=device), np.arange(*given)
    assert made.tolist() == expected.tolist() and made.device.startswith(device)
    assert isinstance(made, st.IndexTensor) == (expected.dtype.kind == "i")


@pytest.mark.parametrize("steps", [0, 1, 2, 7])
def test_linspace_is_numpys(steps, device):
    expected = np.linspace(-1, 2.5, steps).astype(np.float32)
    assert st.linspace(-1, 2.5, steps, device=device).tolist() == expected.tolist()


def test_random_integers_are_uniform_and_follow_the_seed(device):
    st.manual_seed(0)
    drawn, orders = (
        st.randint(-1, 3, (40, 100), device=device),
        [st.randperm(3) for _ in range(1200)],
    )
    # Each count lies within five standard deviations of its binomial mean.
    assert np.bincount(drawn.numpy().ravel() + 1) == pytest.approx([1000] * 4, abs=5 * 27.4)
    counts = np.unique([order.tolist() for order in orders], axis=0, return_counts=True)[1]
    assert counts == pytest.approx([200] * 6, abs=5 * 12.9)
    st.manual_seed(0)
    assert st.randint(-1, 3, (40, 100)).tolist() == drawn.tolist()
    assert st.randperm(9, seed=1, device=device).tolist() == st.randperm(9, seed=1).tolist()
    assert (st.randint(5, (3,)).shape, st.randint(5, size=()).shape) == ((3,), ())


@pytest.mark.parametrize("name", ["floor", "ceil", "round", "trunc"])
def test_rounding_is_numpys_and_has_no_slope(name, device):
    values = np.float32([-2.5, -1.5, -0.3, 0, 0.49999997, 0.5, 1.5, 2.7, 8388609, 3e38, np.inf])
    x = st.tensor(values, requires_grad=True, device=device)
    getattr(x, name)().backward(st.ones(11))
    assert getattr(x, name)().tolist() == getattr(np, name)(values).tolist()
    assert x.grad.tolist() == [0] * 11


def test_the_cast_to_integers_rounds_toward_zero(device):
    assert st.tensor([-1.7, 0.9, 2.5], device=device).long().tolist() == [-1, 0, 2]
    assert st.tensor([2**40 + 1], dtype=st.long).tolist() == [2**40 + 1]


@pytest.mark.parametrize(
    "make",
    [
        lambda: st.arange(0, 3, 0),
        lambda: st.arange(0, 1.5, 0),
        lambda: st.randint(2, 2, (1,)),
        lambda: st.randperm(-1),
        lambda: st.linspace(0, np.inf, 2),
    ],
)
def test_impossible_ranges_are_refused(make):
    with pytest.raises(st.InvalidArgument):
        make()


# Modules, loaders and the trainer


class Regression(nn.Module):
    def __init__(self):
        super().__init__()
        self.weight, self.bias = nn.Parameter(st.zeros(3)), nn.Parameter(st.tensor(0.0))

    def forward(self, x):
        return x @ self.weight + self.bias


def test_a_sequential_passes_vectors_between_layers_and_functions():
    seen = []

    def note(x):
        seen.append(x.shape)
        return x

    table, linear = nn.Embedding(3, 3), nn.Linear(3, 1)
    model = nn.Sequential(table, note, linear, lambda x: x.squeeze(-1), nn.Sigmoid(), note)
    expected = 1 / (1 + np.exp(-linear(table.weight).numpy()[LABELS, 0]))
    assert model(LABELS).tolist() == pytest.approx(expected)
    assert model(st.tensor(2)).item() == pytest.approx(expected[1])
    assert seen == [(7, 3), (7,), (3,), ()]


@pytest.mark.parametrize("batch", [1, 3, 7])
@pytest.mark.parametrize("copied", [lambda x: x, lambda x: pickle.loads(pickle.dumps(x))])
def test_a_loader_gives_flat_targets_and_weights_as_vectors(batch, copied):
    flat = st.dataset.from_tensors(X, Y, weights=abs(Y))
    samples = st.dataset.from_vec(zip(X, Y.tolist(), abs(Y).tolist(), strict=True))
    for loader in (
        copied(flat),
        copied(samples),
        flat.map(lambda x, y: (x, 1 * y)),
        flat.prefetch(2),
    ):
        parts = [st.cat(part) for part in zip(*loader.batched(batch), strict=True)]
        assert [x.tolist() for x in parts] == [X.tolist(), Y.tolist(), abs(Y).tolist()]
    assert {y.ndim for _, y in copied(st.dataset.from_tensors(X, Y[:, None])).batched(batch)} == {2}


def test_a_tables_class_labels_are_a_vector():
    rows = {"size": Y.tolist(), "kind": ["abc"[i] for i in LABELS]}
    [(_, labels)] = st.dataset.from_table(rows, "kind").loader().batched(7)
    assert labels.tolist() == LABELS.tolist()


@pytest.mark.parametrize("batch", [3, 7])
def test_the_trainer_fits_a_model_that_returns_a_vector(batch):
    def weighted(prediction, target, weight):
        assert prediction.ndim == target.ndim == weight.ndim == 1
        return ((prediction - target) ** 2 * weight).mean()

    def error(prediction, target):
        assert prediction.shape == target.shape == (7,)
        return abs(prediction - target).max().item()

    plain = st.dataset.from_tensors(X, Y).batched(batch)
    with_weights = st.dataset.from_tensors(X, Y, weights=np.ones(7)).batched(batch)
    for loss, loader in ((nn.MSELoss(), plain), (weighted, with_weights)):
        model = Regression()
        trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.1))
        for _ in range(600):
            trainer.train_epoch(model, loss, loader)
        assert model.weight.tolist() == pytest.approx([2, -1, 0.5], abs=0.01)
        assert trainer.evaluate(model, nn.MSELoss(), plain, metrics=[error]).metrics["error"] < 0.02
        assert st.predict(model, X).outputs.numpy() == pytest.approx(Y[:, None], abs=0.02)


def test_a_stored_row_loads_into_a_vector(tmp_path):
    former, model = Regression(), Regression()
    former.weight, former.bias = (
        nn.Parameter(st.Tensor(1, 3, [1, 2, 3])),
        nn.Parameter(st.ones(1, 1)),
    )
    former.save(tmp_path / "model")
    model.load(tmp_path / "model")
    assert [x.tolist() for x in model.state_dict().values()] == [[1, 2, 3], 1]


@pytest.mark.parametrize(
    "compute",
    [lambda i: i * 4099, lambda i: i * i, lambda i: 2**24 - 4098 + i, lambda i: i - (2**24 + 1)],
)
def test_arithmetic_on_indices_is_exact_or_refused(compute):
    assert (st.IndexTensor([4095]) * 4096 + 1).tolist() == [4095 * 4096 + 1]
    with pytest.raises(st.InvalidArgument, match="use NumPy"):
        compute(st.IndexTensor([4099]))
