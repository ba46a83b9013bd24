"""Another GPU library on the emulated device, whose memory is the host's."""

import ctypes
import os
from ctypes import byref, c_size_t, c_void_p

import numpy as np

IS_HIP = os.path.exists(os.environ["SPIRALTORCH_LIB_AMDHIP64"])
DEVICE = (10 if IS_HIP else 2, 0)
driver = ctypes.CDLL(os.environ["SPIRALTORCH_LIB_AMDHIP64" if IS_HIP else "SPIRALTORCH_LIB_CUDA"])
api = ctypes.pythonapi
api.PyCapsule_GetPointer.restype = c_void_p
api.PyCapsule_GetPointer.argtypes = [ctypes.py_object, ctypes.c_char_p]


def call(cuda, hip, *arguments):
    return getattr(driver, hip if IS_HIP else cuda)(*arguments)


call("cuInit", "hipInit", 0)
call("cuCtxPushCurrent_v2", "hipSetDevice", c_void_p(0 if IS_HIP else 1))


class Stream:
    def __init__(self):
        self.handle = c_void_p()
        call("cuStreamCreate", "hipStreamCreateWithFlags", byref(self.handle), 1)

    def is_idle(self):
        return call("cuStreamQuery", "hipStreamQuery", self.handle) == 0

    def wait(self):
        call("cuStreamSynchronize", "hipStreamSynchronize", self.handle)

    def copy(self, to, source, size):
        """Enqueues a copy between addresses."""
        call(
            "cuMemcpyDtoDAsync_v2",
            "hipMemcpyDtoDAsync",
            c_void_p(to),
            c_void_p(source),
            c_size_t(size),
            self.handle,
        )


def on_device(values):
    """A NumPy array in device memory."""
    address = c_void_p()
    call("cuMemAlloc_v2", "hipMalloc", byref(address), c_size_t(max(1, values.nbytes)))
    memory = (ctypes.c_char * values.nbytes).from_address(address.value)
    out = np.frombuffer(memory, values.dtype).reshape(values.shape)
    out[...] = values
    return out


def fields(capsule, name=b"dltensor"):
    """Of a capsule's DLTensor as 32-bit words: the address, the device, ndim and the type."""
    start = api.PyCapsule_GetPointer(capsule, name) + (0 if name == b"dltensor" else 32)
    return (ctypes.c_uint32 * 6).from_address(start)


def address_in(capsule):
    return fields(capsule)[0] | fields(capsule)[1] << 32


class Array:
    """A view of device memory with a current stream. Without `versioned` it exports as JAX does."""

    def __init__(self, view, stream=None, versioned=True, type_code=None):
        self.view, self.stream, self.versioned, self.type_code = view, stream, versioned, type_code

    def __dlpack_device__(self):
        return DEVICE

    def __dlpack__(self, stream=None, max_version=None):
        if self.stream is not None and stream is not None:
            event = c_void_p()
            call("cuEventCreate", "hipEventCreateWithFlags", byref(event), 2)
            call("cuEventRecord", "hipEventRecord", event, self.stream.handle)
            call("cuStreamWaitEvent", "hipStreamWaitEvent", c_void_p(stream), event, 0)
        version = max_version if self.versioned else None
        capsule = self.view.__dlpack__(max_version=version)
        words = fields(capsule, b"dltensor_versioned" if version else b"dltensor")
        words[2] = DEVICE[0]
        if self.type_code is not None:
            words[5] = words[5] & ~0xFF | self.type_code
        return capsule
