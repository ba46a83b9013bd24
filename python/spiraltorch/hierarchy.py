"""Taxonomies and other hierarchies: reading, querying and writing them."""

from __future__ import annotations

from ._core import Hierarchy, HierarchyDiff, file_info

__all__ = ["Hierarchy", "HierarchyDiff", "NodeName", "file_info"]


class NodeName(str):
    """The id of a node that has a label. It is a string that shows the label in its `repr`."""

    label: str

    def __new__(cls, name: str, label: str = "") -> NodeName:
        self = super().__new__(cls, name)
        self.label = label
        return self

    def __repr__(self) -> str:
        return f"{str(self)!r} ({self.label})"
