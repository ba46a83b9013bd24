"""Counts what a call asks of the emulated CUDA driver. It runs in a program of emulated_gpu.run."""

import ctypes
import os

CALLS = {
    "launches": ("cuLaunchKernel", "cuLaunchCooperativeKernel", "cuMemcpyDtoDAsync_v2"),
    "products": ("cublasLtMatmul",),
    "waits": ("cuStreamSynchronize", "cuCtxSynchronize", "cuEventSynchronize"),
    "uploads": ("cuMemcpyHtoDAsync_v2",),
}
BYTES = {"bytes_up": "cuMemcpyHtoDAsync_v2", "bytes_down": "cuMemcpyDtoHAsync_v2"}


def totals():
    """The counts since the process began. Every download is followed by one wait."""
    driver = ctypes.CDLL(os.environ["SPIRALTORCH_LIB_CUDA"])
    counts = {
        name: sum(driver.fakeCalls(call.encode()) for call in calls)
        for name, calls in CALLS.items()
    }
    for name, call in BYTES.items():
        copied = ctypes.c_longlong()
        driver.fakeBytes(call.encode(), ctypes.byref(copied))
        counts[name] = copied.value
    return counts


def counted(call):
    """The counts of a second call, so that what is made only once does not count."""
    call()
    before = totals()
    call()
    return {name: count - before[name] for name, count in totals().items()}
