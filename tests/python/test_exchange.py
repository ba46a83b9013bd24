import array
import ctypes
import importlib.util
import sys

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import ComplexTensor, Tensor

F16 = np.float16


def address(tensor):
    return tensor.__array_interface__["data"][0]


def test_numpy_arrays_are_shared():
    a = np.arange(6, dtype=np.float32).reshape(2, 3)
    t = Tensor.from_array(a)
    assert address(t) == a.ctypes.data
    t.fill_(2)
    assert a.tolist() == [[2, 2, 2]] * 2
    del a
    assert t.data() == [2] * 6
    for back in (np.asarray(t), np.from_dlpack(t), np.array(t, copy=False)):
        assert back.dtype == np.float32 and back.shape == (2, 3)
        assert back.ctypes.data == address(t)
    back = np.asarray(t)
    back[0, 0] = 9
    del t
    assert back[0, 0] == 9


def test_other_arrays_are_converted():
    for dtype in (np.float64, F16, np.int8, np.int32, np.int64, np.uint8, np.uint16, bool):
        a = np.array([[0, 1], [1, 0]], dtype=dtype)
        assert Tensor.from_array(a).tolist() == [[0, 1], [1, 0]]
    assert Tensor.from_array(np.array([1e-7, 65504, -np.inf], F16)).data() == [
        float(F16(1e-7)),
        65504,
        -np.inf,
    ]
    a = np.arange(12, dtype=np.float32).reshape(3, 4)
    assert Tensor.from_array(a[::2, ::-1]).tolist() == a[::2, ::-1].tolist()
    assert Tensor.from_array(a.T).tolist() == a.T.tolist()
    assert Tensor.from_array(np.float32(3)).shape() == ()
    assert Tensor.from_array(a[0]).shape() == (4,)
    assert Tensor(3, 4, a).tolist() == a.tolist()


NUMBERS = "f2 f4 f8 i1 i2 i4 i8 u1 u2 u4 u8 ?"


@pytest.mark.parametrize("dtype", NUMBERS.split())
def test_every_number_type_in_every_layout(dtype):
    a = np.arange(30).reshape(5, 6).astype(dtype)
    layouts = [a, a.T, a[::-1, ::-2], a[1::2, ::3], a[1], a[:, 2], a[:0], a[:, :0], a[2, 3]]
    layouts += [np.broadcast_to(a[1], (4, 6)), np.broadcast_to(a[:, :1], (5, 7))]
    for x in layouts:
        expected = np.atleast_2d(x).astype(np.float32)
        for copy in (None, True):
            for given in (x, Interface(np.asarray(x))):
                t = Tensor.from_array(given, copy=copy)
                assert t.shape() == x.shape
                np.testing.assert_array_equal(np.asarray(t), x.astype(np.float32))
        if x.size > 0:
            assert Tensor(*expected.shape, x).tolist() == expected.tolist()
            assert Tensor(x.size, 1, x).data() == expected.ravel().tolist()


def test_long_arrays_are_read_by_several_threads():
    a = np.random.default_rng(0).random((700, 900))
    for x in (a, a.T, a[::2, ::-3]):
        np.testing.assert_array_equal(np.asarray(Tensor.from_array(x)), x.astype(np.float32))


def test_copy_policy():
    a = np.ones((2, 2), np.float32)
    assert address(Tensor.from_array(a, copy=True)) != a.ctypes.data
    assert address(Tensor.from_array(a, copy=False)) == a.ctypes.data
    frozen = a.copy()
    frozen.flags.writeable = False
    assert address(Tensor.from_array(frozen)) != frozen.ctypes.data
    for bad in (frozen, a.astype(np.float64), a[:, ::2][:, :1].T[::-1], [[1.0]]):
        with pytest.raises(ValueError) as caught:
            Tensor.from_array(bad, copy=False)
        assert caught.value.code == "no_copy"


def test_refused_arrays():
    with pytest.raises(TypeError) as caught:
        Tensor.from_array(np.ones((2, 2), np.complex64))
    assert caught.value.code == "dtype"
    with pytest.raises(TypeError):
        Tensor.from_array(np.array(["a", "b"]))
    for dates in (np.array([1, 2], "M8[s]"), np.datetime64(1, "s"), np.timedelta64(1, "s")):
        for take in (Tensor.from_array, Tensor.from_rows, lambda x: Tensor(1, 1, x)):
            with pytest.raises(TypeError):
                take(dates)
    with pytest.raises(ValueError):
        Tensor.from_array(np.ones((2,) * 7, np.float32))
    for bad in ("abc", object(), {1: 2}, (x for x in [1])):
        with pytest.raises(TypeError):
            Tensor.from_array(bad)
    with pytest.raises(TypeError):
        Tensor.from_dlpack([1.0])


def test_buffers_without_numpy():
    a = array.array("f", [1, 2, 3])
    t = Tensor.from_array(a)
    t[0] = 7
    assert a[0] == 7
    assert Tensor.from_array(array.array("d", [1, 2])).data() == [1, 2]
    view = memoryview(Tensor(2, 2, [1, 2, 3, 4]))
    assert (view.format, view.shape, view.c_contiguous, view.readonly) == ("f", (2, 2), True, False)
    assert view.tolist() == [[1, 2], [3, 4]]
    assert Tensor(1, 3, a).data() == [7, 2, 3]


class Interface:
    """Offers the array interface alone."""

    def __init__(self, source):
        self.source = source
        self.__array_interface__ = source.__array_interface__


def test_array_interface():
    a = np.arange(4, dtype=np.float32).reshape(2, 2)
    t = Tensor.from_array(Interface(a))
    assert address(t) == a.ctypes.data
    del a
    assert t.tolist() == [[0, 1], [2, 3]]
    assert Tensor.from_array(Interface(np.arange(4)[::2])).data() == [0, 2]


class Pinned:
    """Offers an array by DLPack alone, as host memory that is pinned for a GPU."""

    def __init__(self, source, device_type):
        self.source, self.device_type = source, device_type

    def __dlpack_device__(self):
        return self.device_type, 0

    def __dlpack__(self, **options):
        capsule = self.source.__dlpack__()
        pointer_in = ctypes.PYFUNCTYPE(ctypes.c_void_p, ctypes.py_object, ctypes.c_char_p)
        start = pointer_in(("PyCapsule_GetPointer", ctypes.pythonapi))(capsule, b"dltensor")
        ctypes.c_int32.from_address(start + 8).value = self.device_type  # after the address
        return capsule


@pytest.mark.parametrize("device_type", [3, 11], ids=["CUDA", "ROCm"])
def test_pinned_host_memory(device_type):
    def pinned(values, dtype):
        return Pinned(np.array(values, dtype), device_type)

    x = Tensor.from_dlpack(pinned([[1, 2]], np.float32))
    assert (x.device, x.tolist()) == ("cpu", [[1, 2]])
    assert Tensor(2, 1, pinned([1, 2], np.float64)).tolist() == [[1], [2]]
    assert st.IndexTensor(pinned([2**40 + 1], np.int64)).tolist() == [2**40 + 1]
    assert st.ComplexTensor.from_array(pinned([1j], np.complex64)).tolist() == [[1j]]


class Image:
    """As Pillow's: the elements lie in another object's buffer."""

    def __init__(self, data, **more):
        self.__array_interface__ = {"shape": (2, 2), "typestr": "|u1", "data": data, **more}


def test_array_interface_with_buffers():
    assert Tensor.from_array(Image(b"\1\2\3\4")).tolist() == [[1, 2], [3, 4]]
    assert Tensor.from_array(Image(bytearray(range(9)), offset=5)).tolist() == [[5, 6], [7, 8]]
    shorts = Image(np.arange(8, dtype=np.int16), typestr="<i2", strides=(8, 4))
    assert Tensor.from_array(shorts).tolist() == [[0, 2], [4, 6]]
    back = Image(b"\1\2\3\4", strides=(-2, 1), offset=2)
    assert Tensor.from_array(back).tolist() == [[3, 4], [1, 2]]
    for bad in (
        Image(b"\1\2\3"),
        Image(b"\1\2\3\4", offset=1),
        Image(b"\1\2\3\4", offset=-1),
        Image(b"\1\2\3\4", strides=(-2, 1)),
        Image(b"\1\2\3\4", strides=(2**62, 1)),
    ):
        with pytest.raises(st.InvalidArgument, match="expected that it holds them"):
            Tensor.from_array(bad)


def test_frames_and_their_columns():
    pd = pytest.importorskip("pandas")
    frame = pd.DataFrame({"a": [1.5, 2], "b": [3, 4]}, index=["x", "y"])
    assert Tensor.from_array(frame).tolist() == [[1.5, 3], [2, 4]]
    assert Tensor.from_array(frame["b"]).tolist() == [3, 4]
    assert Tensor.from_array(frame.astype(object)).tolist() == [[1.5, 3], [2, 4]]
    copied = Tensor.from_array(frame.astype("float32"))
    copied[0, 0] = 9
    assert frame["a"].iloc[0] == 1.5
    with pytest.raises(st.Error):
        Tensor.from_array(pd.DataFrame({"a": ["x"]}))


def test_tracked_tensors_export_read_only():
    x = Tensor(1, 2, [1, 2], requires_grad=True)
    with st.no_grad():
        assert memoryview(x).readonly and not np.asarray(x).flags.writeable
    assert not x.numpy().flags.writeable
    assert not np.from_dlpack(x).flags.writeable
    with pytest.raises(ValueError) as caught:
        x.__dlpack__()
    assert caught.value.code == "graph"
    y = Tensor(1, 2, [3, 4])
    z = x * y
    assert memoryview(y).readonly
    z.sum().backward()
    assert not memoryview(y).readonly
    with pytest.raises((BufferError, TypeError)):
        ctypes.c_float.from_buffer(x)


def test_dlpack_keywords():
    t = Tensor(1, 2, [1, 2])
    assert t.__dlpack_device__() == (1, 0)
    assert "dltensor_versioned" in repr(t.__dlpack__(max_version=(1, 0)))
    assert "dltensor" in repr(t.__dlpack__())
    tracked = Tensor(1, 2, [1, 2], requires_grad=True)
    for source in (t, tracked, tracked * 1):
        copied = np.from_dlpack(source, copy=True)
        copied[0, 0] = 9
        assert source[0, 0] == 1
    with pytest.raises(BufferError):
        t.__dlpack__(dl_device=(2, 0))


@pytest.mark.parametrize(
    "x", [Tensor(1, 2, [1, 2]), ComplexTensor(1, 2, [1, 2]), st.IndexTensor([1, 2])]
)
@pytest.mark.parametrize("copy", [False, True])
def test_dlpack_keywords_decide_on_a_copy(x, copy):
    exported = np.from_dlpack(x, copy=copy)
    assert exported.tolist() == x.tolist()
    assert np.shares_memory(exported, np.asarray(x)) != copy


def test_dlpack_keywords_share_indices_read_only():
    indices = st.IndexTensor([1, 2])
    assert not np.from_dlpack(indices, copy=False).flags.writeable
    with pytest.raises(BufferError, match="max_version"):
        indices.__dlpack__(copy=False)


def test_a_capsule_that_nobody_takes_gives_its_tensor_back():
    a = np.ones((1, 2), np.float32)
    before = sys.getrefcount(a)
    for version in (None, (1, 0)):
        capsule = Tensor.from_array(a).__dlpack__(max_version=version)
        assert sys.getrefcount(a) > before
        del capsule
        assert sys.getrefcount(a) == before


def test_complex_arrays():
    z = ComplexTensor(1, 2, [1 + 2j, 3])
    a = np.asarray(z)
    assert a.dtype == np.complex64 and a.tolist() == [[1 + 2j, 3]]
    assert np.from_dlpack(z).tolist() == a.tolist()
    assert ComplexTensor(2, 2, np.arange(4).reshape(2, 2) * 1j).data() == [0, 1j, 2j, 3j]


def test_complex_arrays_are_shared():
    a = np.array([[1 + 2j, 3]], np.complex64)
    z = ComplexTensor.from_array(a)
    z[0, 0] = 5
    assert a[0, 0] == 5
    assert memoryview(z).format == "Zf" and memoryview(z).shape == (1, 2)
    copied = ComplexTensor.from_array(a, copy=True)
    a[0, 0] = 7
    assert copied[0, 0] == 5
    assert ComplexTensor.from_array(a.astype(np.complex128)).data() == [7, 3]
    assert ComplexTensor.from_array([[1j], [2]]).shape() == (2, 1)
    assert ComplexTensor.from_array([1j, 2]).shape() == (1, 2)
    with pytest.raises(ValueError) as caught:
        ComplexTensor.from_array([1j], copy=False)
    assert caught.value.code == "no_copy"


def test_other_byte_orders_and_widths():
    for dtype in (">f4", ">f8", ">i4", np.longdouble):
        a = np.array([[1, 2], [3, 4]], dtype)
        assert Tensor.from_array(a).tolist() == [[1, 2], [3, 4]]


@pytest.mark.skipif(importlib.util.find_spec("torch") is None, reason="PyTorch is not installed")
def test_torch_round_trip():
    import torch

    a = torch.ones(2, 2)
    t = Tensor.from_array(a)
    assert address(t) == a.data_ptr()
    assert torch.from_dlpack(t).data_ptr() == a.data_ptr()
    assert Tensor.from_array(a.to(torch.bfloat16)).data() == [1] * 4


def test_an_import_outlives_its_thread():
    import threading

    keep = []
    thread = threading.Thread(
        target=lambda: keep.append(Tensor.from_array(np.ones((2, 2), np.float32)))
    )
    thread.start()
    thread.join()
    assert keep[0].sum().item() == 4
    assert st.num_threads() >= 1
