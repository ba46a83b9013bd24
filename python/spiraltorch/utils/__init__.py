"""The part of `torch.utils` that training loops use."""

from . import data as data
