"""The part of `torch.nn.utils` that training loops use."""

from .._advice import advise_in as _advise_in
from .._core import clip_grad_norm_

__all__ = ["clip_grad_norm_"]

_advise_in(globals())
