"""The most frequent functions of `torch.nn.functional`. Each calls a method or a loss."""

from .._advice import advise_in as _advise_in
from .._pytorch_names import (
    cross_entropy,
    leaky_relu,
    log_softmax,
    mse_loss,
    pad,
    relu,
    sigmoid,
    softmax,
    tanh,
)

__all__ = [
    "cross_entropy",
    "leaky_relu",
    "log_softmax",
    "mse_loss",
    "pad",
    "relu",
    "sigmoid",
    "softmax",
    "tanh",
]

_advise_in(globals())
