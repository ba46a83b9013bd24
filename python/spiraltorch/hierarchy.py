"""Taxonomies and other hierarchies: reading, querying and writing them."""

from __future__ import annotations

from typing import NamedTuple

from ._core import Hierarchy, HierarchyDiff, file_info

__all__ = ["Concept", "Hierarchy", "HierarchyDiff", "NodeName", "file_info"]


class Concept(NamedTuple):
    """The SKOS description of a node in its source. See `Hierarchy.concept_of`.

    `preferred_labels` maps language tags to labels. The other labels and the definitions are
    (text, tag) pairs, and `statements` are (property, value, tag). A missing tag is "".
    """

    name: str
    preferred_labels: dict[str, str]
    alternative_labels: list[tuple[str, str]]
    hidden_labels: list[tuple[str, str]]
    definitions: list[tuple[str, str]]
    notations: list[str]
    schemes: list[str]
    statements: list[tuple[str, str, str]]


class NodeName(str):
    """The id of a node that has a label. It is a string that shows the label in its `repr`."""

    label: str

    def __new__(cls, name: str, label: str = "") -> NodeName:
        self = super().__new__(cls, name)
        self.label = label
        return self

    def __repr__(self) -> str:
        return f"{str(self)!r} ({self.label})"
