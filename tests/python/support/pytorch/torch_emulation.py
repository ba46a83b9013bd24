"""Lets PyTorch's CPU tensors stand for an emulated GPU's, in a program of `emulated_gpu.run`."""

import contextlib
from unittest import mock

import torch
from emulated_arrays import DEVICE, Stream, fields

from spiraltorch.torch import _internals

_stream, _on_host = Stream(), torch.to_dlpack


def _on_gpu(x):
    capsule = _on_host(x)
    fields(capsule)[2] = DEVICE[0]
    return capsule


@contextlib.contextmanager
def as_gpu():
    """PyTorch's own operations still run on the CPU, and its autocast is the CPU's."""
    with (
        mock.patch.object(torch, "to_dlpack", _on_gpu),
        mock.patch.multiple(
            torch.Tensor, is_cuda=True, is_cpu=False, __dlpack_device__=lambda x: DEVICE
        ),
        mock.patch.object(_internals, "current_stream", lambda _: _stream.handle.value),
    ):
        yield
