"""Answers `from spiraltorch.utils.data import DataLoader` with our spelling."""

from ._advice import LOADERS

raise ModuleNotFoundError(f"No module named 'spiraltorch.utils': for a DataLoader, {LOADERS}")
