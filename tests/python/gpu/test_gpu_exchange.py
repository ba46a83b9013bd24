"""DLPack with another library on emulated CUDA and HIP, whose streams run as late as they may."""

import pytest
from conftest import ROOT
from emulated_gpu import run


def check(gpu, program):
    folder = str(ROOT / "tests/python/support")
    head = (
        f"import sys, weakref, pytest; sys.path.append({folder!r})\nfrom emulated_arrays import *\n"
    )
    assert run(gpu, f"{head}{program}\nprint(1)", FAKE_GPU_LATE="1") == 1


def test_memory_is_shared_both_ways(gpu):
    check(
        gpu,
        """
x = on_device(np.float32([[1, 5, 3], [4, 2, 6]]))
ours = st.Tensor.from_dlpack(Array(x))
assert (ours.device, ours.__dlpack_device__()) == (device, DEVICE)
assert address_in(ours.__dlpack__()) == x.ctypes.data
ours.fill_(2.0)
assert ours.sum().item() == 12 and x.sum() == 12
assert st.Tensor(Array(x), device="cpu").device == "cpu"
assert np.from_dlpack(ours, device="cpu").tolist() == x.tolist()
with pytest.raises(BufferError, match="dl_device"):
    ours.__dlpack__(dl_device=(1, 0), copy=False)
with pytest.raises(TypeError, match="stream must be"):
    ours.__dlpack__(stream="default")

frozen = x.view()
frozen.flags.writeable = False
for immutable in (Array(x, versioned=False), Array(frozen)):
    copy = st.Tensor(immutable)
    copy.fill_(0.0)
    assert copy.sum().item() == 0 and x.sum() == 12
    with pytest.raises(ValueError, match="can't be changed in place"):
        st.OpenTopos(-1.0).saturate_tensor(immutable)
assert address_in(st.Tensor(Array(x, versioned=False), copy=False).__dlpack__()) == x.ctypes.data
for unfit in (frozen, x.T, x[1:]):
    with pytest.raises(ValueError, match="aligned to 16 bytes"):
        st.Tensor(Array(unfit), copy=False)
""",
    )


def test_other_types_and_layouts_are_converted(gpu):
    check(
        gpu,
        """
values = np.random.default_rng(0).integers(-100, 100, (5, 7))
for dtype in ("float32", "float64", "int8", "uint16", "int64", "bool"):
    x = on_device(values.astype(dtype))
    for view in (x, x.T, x[::-2, 1:], x[1], x[:0]):
        assert np.array_equal(st.Tensor(Array(view)).numpy(), view.astype("float32"))
bits = on_device(np.arange(2**16, dtype="uint16"))
for array, expected in (
    (Array(bits.view("float16")), bits.view("float16")),
    (Array(bits, type_code=4), (bits.astype("uint32") << 16).view("float32")),
):
    assert np.array_equal(st.Tensor(array).numpy(), expected, equal_nan=True)
""",
    )


def test_streams_are_ordered_and_memory_may_be_freed_early(gpu):
    check(
        gpu,
        """
values = np.random.default_rng(0).permutation(3 * 67).reshape(3, 67).astype("float32")
producer, consumer = Stream(), Stream()
source, x = on_device(values), on_device(0 * values)
producer.copy(x.ctypes.data, source.ctypes.data, x.nbytes)
view = x.view()
freed = weakref.finalize(view, x.fill, -1)  # its library reuses it at once
best = st.topk(Array(view, producer), 2)
del view
assert freed.alive

found = [on_device(np.zeros((3, 2), dtype)) for dtype in ("float32", "int32")]
for part, to in zip(best, found):
    consumer.copy(to.ctypes.data, address_in(part.__dlpack__(stream=consumer.handle.value)), 24)
assert not producer.is_idle()  # the host has not waited
del best, part
assert [st.Tensor.full(3, 2, -1.0, device=device) for _ in range(8)][-1].sum().item() == -6
consumer.wait()
assert np.array_equal(found[0], -np.sort(-values)[:, :2])
assert np.array_equal(found[1], np.argsort(-values)[:, :2])

late = on_device(np.zeros((3, 2), "float32"))
ones = st.Tensor.ones(3, 2, device=device).__dlpack__(stream=consumer.handle.value)
consumer.copy(late.ctypes.data, address_in(ones), 24)
consumer.wait()
assert late.sum() == 6
st.free_unused_memory(device)
assert not freed.alive
""",
    )


def test_neighbours_of_shared_memory_are_not_touched(gpu):
    check(
        gpu,
        """
x = on_device(np.full((2, 5), 0.25, "float32"))
x[1, 0] = np.nan
row = st.Tensor(Array(x[:1]), copy=False)
row.add_scaled_inplace(row, 2)
assert row.allclose(st.Tensor.full(1, 5, 0.75, device=device))
assert st.midk(row, 1, nan="raise").values.item() == 0.75
assert x[1, 1:].tolist() == [0.25] * 4
""",
    )


def test_imported_memory_outlives_a_consumer_of_its_export(gpu):
    check(
        gpu,
        """
x, found, consumer = on_device(np.ones(4, "float32")), on_device(np.zeros(4, "float32")), Stream()
view = x.view()
weakref.finalize(view, x.fill, -1)
capsule = st.Tensor(Array(view)).__dlpack__(stream=consumer.handle.value)
consumer.copy(found.ctypes.data, address_in(capsule), 16)
del view, capsule
st.free_unused_memory(device)
consumer.wait()
assert (found.sum(), x.sum()) == (4, -4)
""",
    )


def test_released_exports_are_reused_when_memory_runs_out(gpu):
    program = """
for _ in range(40):
    st.Tensor(np.ones((512, 1024), "float32"), device=device).__dlpack__()
print(1)
"""
    assert run(gpu, f"import numpy as np{program}", FAKE_GPU_MEMORY=str(2**24)) == 1


def test_selection_between_the_callers_arrays(gpu):
    if gpu[0] != "cuda":
        pytest.skip("native selection is CUDA's")
    check(
        gpu,
        """
from spiraltorch import _core

class Workspace:
    def __init__(self, count):
        self.data_ptr = on_device(np.zeros(count, "float32")).ctypes.data.__int__

stream, random = Stream(), np.random.default_rng(0)
for rows, cols, k, largest in ((3, 101, 5, True), (3, 1001, 40, False), (1, 70_001, 9, True)):
    numbers = random.integers(-120, 120, (rows, cols)).astype("float32") / 4  # with ties
    numbers[0, [7, cols - 1, 3, 50]] = np.nan, -np.nan, np.inf, -np.inf
    order = np.where(np.isnan(numbers), 99, numbers.clip(-98, 98))
    expected = np.argsort(-order if largest else order, kind="stable")[:, :k]
    bfloat16 = (numbers.view("uint32") >> 16).astype("uint16")
    for number, x in enumerate((numbers.astype("float16"), bfloat16, numbers)):
        if cols > 1001 and number != 1:
            continue
        x = on_device(x)
        values, indices = (on_device(np.ones((rows, k), t)) for t in (x.dtype, "int64"))
        shape = number, rows, cols, k, largest, True
        rest = values.ctypes.data, indices.ctypes.data, 0, stream.handle.value, Workspace
        assert not _core._bridge_select(x.ctypes.data + x.itemsize, *shape, *rest)  # unaligned
        assert _core._bridge_select(x.ctypes.data, *shape, *rest)
        stream.wait()
        assert np.array_equal(indices, expected)
        assert values.tobytes() == np.take_along_axis(x, expected, 1).tobytes()
""",
    )


def test_weights_and_samples_stay_on_their_gpu(gpu):
    check(
        gpu,
        """
points, weights = np.float32([[0.5, 0], [0, -0.3], [0.1, 0.1]]), np.float32([[3], [0], [7]])
ball, x = st.PoincareBall(), st.Tensor(points, device=device)
factors = 2 / (1 - (points**2).sum(1, keepdims=True))
doubled = (weights * factors * points).sum(0) / (weights * (factors - 1)).sum()
expected = doubled / (1 + np.sqrt(1 - doubled @ doubled))  # Ungar's gyromidpoint
for scale in (1, 1e-30, 1e30):
    found = ball.gyromidpoint(x, st.Tensor(scale * weights, device=device))
    assert np.allclose(found.numpy(), expected, atol=1e-6)
for wrong, words in ((-1, "weight 1: got -1"), (np.nan, "weight 1: got nan"), (np.inf, "finite")):
    with pytest.raises(ValueError, match=words):
        ball.gyromidpoint(x, st.Tensor([[1], [wrong], [1]], device=device))

scores, classes = Array(on_device(points)), st.Tensor([[0], [0], [1]], device=device)
assert st.nn.CrossEntropy()(scores, classes).device == device
""",
    )


def test_the_bridge_uses_the_callers_stream_and_memory(gpu):
    check(
        gpu,
        """
from spiraltorch import _bridge, _core

class Flat:
    def __init__(self, count):
        self.values = on_device(np.zeros(count, "float32"))
    def data_ptr(self):
        return self.values.ctypes.data
    def resize_(self, *shape):
        return self.values[: np.prod(shape)].reshape(shape)

def gradient(own):
    return _bridge.gradients(st.PoincareBall(), "dist", own[:2], own[2], [True, False])

stream = Stream()
arrays = [on_device(np.float32(rows)) for rows in ([[0.3, 0.4], [0, 0.6]], [[0, 0]], [[1], [1]])]
capsules = [Array(x).__dlpack__() for x in arrays]
by_x, by_y = _core._bridge_call(gradient, capsules, stream.handle.value, Flat)
st.Tensor.ones(1, 1, device=device).item()
assert by_y is None and not by_x.any()
stream.wait()
assert np.allclose(by_x, [[0.6 * 2 / 0.75, 0.8 * 2 / 0.75], [0, 2 / 0.64]])  # of 2 artanh|x|

def full(count):
    raise MemoryError("the other library's")
with pytest.raises(MemoryError, match="the other library's"):
    _core._bridge_call(gradient, [Array(x).__dlpack__() for x in arrays], 0, full)
assert st.Tensor.ones(2, 2, device=device).sum().item() == 4
""",
    )
