"""Search, placement, matching and auditing by the meaning of a hierarchy's names."""

from __future__ import annotations

from typing import NamedTuple

from ._core import HierarchyMapping, SemanticIndex, SentenceEncoder

__all__ = ["Audit", "Duplicate", "HierarchyMapping", "SemanticIndex", "SentenceEncoder", "Suspect"]


class Suspect(NamedTuple):
    """A node whose name fits better under another parent; None is the top level."""

    node: str
    parent: str
    better_parent: str | None
    score: float


class Duplicate(NamedTuple):
    """Two nodes that may mean the same."""

    first: str
    second: str
    score: float


class Audit(NamedTuple):
    """The result of `SemanticIndex.audit`; both lists are sorted by score."""

    suspects: list[Suspect]
    duplicates: list[Duplicate]


def _download(name: str, revision: str, patterns: list[str]) -> tuple[str, str]:
    """The folder of a model's files, or else why there is none. The core calls this."""
    import importlib

    try:
        hub = importlib.import_module("huggingface_hub")
    except ImportError:
        return "", "install huggingface_hub (the extra `text`), or pass the model's folder"
    try:
        return hub.snapshot_download(name, revision=revision, allow_patterns=patterns), ""
    except Exception as error:  # its HTTP client's errors have no common base
        reason = str(error).strip().partition("\n")[0]
        return "", f"{reason} Check the name and the connection, or pass the model's folder"
