import gc
import threading
import weakref

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


@pytest.fixture
def fitted():
    """On one thread: the caller alone reports, and a worker may do all of so short a call."""
    tree = Hierarchy.from_parents([-1, *(i // 3 for i in range(4000))])
    embedding = HierarchyEmbedding(dim=2, epochs=1, burn_in=0)
    embedding.fit(tree)
    before = st.num_threads()
    st.set_num_threads(1)
    yield tree, embedding
    st.set_num_threads(before)


def test_the_progress_of_a_long_call(fitted):
    tree, embedding = fitted
    heard = []
    with st.ProgressScope(heard.append, every=0) as scope:
        embedding.evaluate(tree)
    assert isinstance(scope, st.ProgressScope)
    told = [p for p in heard if p.call == "evaluate" and 0 < p.done < p.total]
    assert told
    assert told[0].total == 4000
    assert told[0].seconds > 0
    assert told[0].seconds_left > 0
    assert repr(told[0]).startswith("CallProgress(call='evaluate'")
    heard.clear()
    embedding.evaluate(tree)
    assert not heard


def test_an_exception_in_a_progress_callback_ends_the_call(fitted):
    tree, embedding = fitted

    def enough(progress):
        raise StopAsyncIteration(progress.call)

    with pytest.raises(StopAsyncIteration, match="evaluate"), st.ProgressScope(enough, every=0):
        embedding.evaluate(tree)
    assert embedding.evaluate(tree, sample=10).nodes == 10


def test_scopes_end_in_any_order_and_are_per_thread(fitted):
    tree, embedding = fitted
    outer, inner = [], []
    first, second = st.ProgressScope(outer.append, 0), st.ProgressScope(inner.append, 0)
    first.__enter__()
    second.__enter__()
    embedding.evaluate(tree)
    assert inner
    assert not outer
    first.__exit__(None, None, None)
    inner.clear()
    other = threading.Thread(target=embedding.evaluate, args=(tree,))
    other.start()
    other.join()
    assert not inner
    embedding.evaluate(tree)
    assert inner
    second.__exit__(None, None, None)
    second.__exit__(None, None, None)


def test_a_progress_callback_may_compute(fitted):
    tree, embedding = fitted
    seen = []
    with st.ProgressScope(lambda _: seen.append(embedding.evaluate(tree, sample=5).nodes), every=0):
        embedding.evaluate(tree, sample=200)
    assert set(seen) == {5}


def test_wrong_scopes():
    with pytest.raises(TypeError):
        st.ProgressScope(3)
    for bad in (-1, float("nan"), float("inf")):
        with pytest.raises(st.InvalidArgument, match="every"):
            st.ProgressScope(print, bad)


def test_a_tensor_in_a_file(tmp_path):
    safetensors = pytest.importorskip("safetensors.numpy")
    path = tmp_path / "x.safetensors"
    x = st.Tensor(2, 3, [0.1, -0.0, 3, 4, float("inf"), 6])
    x.save(path)
    assert memoryview(st.Tensor.load(path)) == memoryview(x)
    assert np.array_equal(safetensors.load_file(path)["tensor"], np.asarray(x))
    for dtype in (np.float16, np.float64, np.int64, np.uint8, np.bool_, np.uint32):
        a = np.array([[0, 1], [1, 0]], dtype)
        safetensors.save_file({"any": a}, path)
        assert st.Tensor.load(str(path)).tolist() == [[0, 1], [1, 0]]
    safetensors.save_file({"a": a, "b": a}, path)
    with pytest.raises(st.FormatError, match="got 2 tensors"):
        st.Tensor.load(path)
    with pytest.raises(st.IoError):
        st.Tensor.load(tmp_path / "absent")


def test_an_object_with_its_own_progress_scope_is_freed():
    class Job:
        def __init__(self):
            self.scope = st.ProgressScope(self.report)

        def report(self, progress):
            pass

    job = weakref.ref(Job())
    gc.collect()
    assert job() is None
