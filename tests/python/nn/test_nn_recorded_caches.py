"""Recording a `forward` that keeps tensors between its calls."""

import functools
import tracemalloc

import pytest
from recorded_models import Linear, Model, bits, features, ring, shipped, weights

import spiraltorch as st
from spiraltorch import nn


def rounded(m):
    """A straight-through estimator, whose own `detach` must keep its effect."""
    h = m.a(m.w)
    return h + (st.where(h > 0, 1, -1) - h).detach()


def in_attribute(m):
    if getattr(m, "kept", None) is None:
        m.kept = rounded(m)
    return m.kept


def detached_in_dictionary(m):
    if "w" not in m.store:
        m.store["w"] = rounded(m).detach().clone()
    return m.store["w"]


@functools.lru_cache(maxsize=1)
@st.no_grad()
def by_decorator(m):
    return rounded(m)


def model_of(weight, in_container):
    st.manual_seed(0)
    model = Model(lambda m, x: x @ weight(m), w=weights(4, 4), a=Linear(4, 4), store={})
    if in_container:
        model.body = nn.Sequential(*[lambda x: x @ weight(model)] * 2)
        model.function = lambda m, x: m.body(x)
    return model


@pytest.mark.parametrize("in_container", [False, True])
@pytest.mark.parametrize("weight", [in_attribute, detached_in_dictionary, by_decorator])
def test_a_cached_weight_is_trained_and_loaded(weight, in_container, tmp_path):
    opened = shipped(model_of(weight, in_container), tmp_path / "model", features(2))
    uncached = model_of(rounded, in_container)
    for each in opened, uncached:
        each(features(5)).sum().backward()
    for found, expected in zip(opened.parameters(), uncached.parameters(), strict=True):
        assert found.grad.allclose(expected.grad, atol=1e-5)

    state = {name: -x for name, x in uncached.state_dict().items()}
    for each in opened, uncached:
        each.load_state_dict(state)
    assert bits(opened(features(5))) == bits(uncached(features(5)))


@pytest.mark.parametrize("compute", [rounded, lambda m: Linear(6, 4).weight[:4]])
def test_a_tensor_that_was_computed_before_saving_must_be_detached(compute, tmp_path):
    model = model_of(lambda m: m.table, False)
    model.table = compute(model)
    with pytest.raises(st.Unsupported, match="tracked tensor.*detach"):
        model.save(tmp_path / "model", example=features(2))
    model.table = model.table.detach()
    opened = shipped(model, tmp_path / "model", features(2))
    opened.load_state_dict({name: -x for name, x in model.state_dict().items()})
    assert bits(opened(features(5))) == bits(features(5) @ model.table)


@pytest.mark.parametrize("is_declared", [False, True])
def test_a_cached_result_of_the_inputs_is_refused_and_not_left_behind(is_declared, tmp_path):
    def forward(m, x, graph):
        if getattr(m, "kept", None) is None:
            m.kept = graph @ x
        return m.a(m.kept)

    model = Model(forward, a=Linear(4, 2), **({"kept": None} if is_declared else {}))
    for _ in range(2):
        with pytest.raises(st.Unsupported, match=r"m.a\(m.kept\).*earlier call's inputs"):
            model.save(tmp_path / "model", example=(features(3), ring(3)))
    assert bits(model(features(5), ring(5))) == bits(model.a(ring(5) @ features(5)))


def test_a_cached_constant_of_the_width_stays_a_constant(tmp_path):
    def forward(m, x):
        if m.mixer is None:
            m.mixer = st.Tensor.ones(x.cols, x.cols).cumsum(0)
        return x @ m.mixer

    opened = shipped(model := Model(forward, mixer=None), tmp_path / "model", features(2))
    assert bits(opened(features(5))) == bits(model(features(5)))


def test_a_table_that_grows_with_the_rows_is_refused(tmp_path):
    def forward(m, x):
        if m.table.rows < x.rows:
            m.table = st.Tensor.ones(x.rows, 1).cumsum(0)
        return x + m.table[: x.rows]

    with pytest.raises(st.Unsupported, match="m.table.rows < x.rows"):
        Model(forward, table=st.Tensor(1, 1)).save(tmp_path / "model", example=features(3))


def test_a_constant_is_held_once_however_often_it_is_used(tmp_path):
    def peak(steps):
        fixed = st.Tensor.randn(1, 200_000)  # far larger than the records of the steps
        model = nn.Lambda(lambda x: sum((x * fixed).sum(axis=1) for _ in range(steps)))
        tracemalloc.start()
        model.save(tmp_path / "model", example=features(1, 1))
        most = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
        return most

    assert peak(20) < 2 * peak(1)
