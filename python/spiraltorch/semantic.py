"""Search, placement, matching and auditing by the meaning of a hierarchy's names."""

from __future__ import annotations

import contextlib
import importlib
import os
from collections.abc import Iterable
from typing import Any, NamedTuple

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

    def to_columns(self) -> dict[str, list[Any]]:
        """Returns the table of `to_pandas` as a dict of lists, with None for missing values."""
        rows: list[Any] = [
            ("suspect", *suspect[:3], None, suspect.score) for suspect in self.suspects
        ]
        rows += [("duplicate", a, None, None, b, score) for a, b, score in self.duplicates]
        out = {"kind": [row[0] for row in rows]}
        for i, name in enumerate(("node", "parent", "better_parent", "duplicate"), 1):
            out[name] = [row[i] and str(row[i]) for row in rows]
            out[f"{name}_label"] = [getattr(row[i], "label", row[i]) for row in rows]
        return {**out, "score": [row[-1] for row in rows]}

    def to_pandas(self) -> Any:
        """A data frame with a row for each suspect node, then for each pair of duplicates."""
        frame = importlib.import_module("pandas").DataFrame(self.to_columns())
        return frame if len(frame) else frame.astype(dict.fromkeys(frame.columns[:-1], str))


def _filled(cells: Iterable[object]) -> list[object]:
    """The cells with "" for missing values: None, NaN and pandas' NA. The core calls this."""
    return [
        "" if not isinstance(c, str) and str(c) in ("None", "nan", "<NA>") else c for c in cells
    ]


def _mapping_titles(frame: Any) -> list[str]:
    """Returns the column names of a data frame that are strings. The core calls this."""
    titles = frame.column_names if hasattr(type(frame), "column_names") else frame.columns
    return [title for title in titles if isinstance(title, str)]


def _download(name: str, revision: str, patterns: list[str]) -> tuple[str, str]:
    """Returns the folder of a model's files, or the reason for a failure. The core calls this."""
    try:
        hub = importlib.import_module("huggingface_hub")
    except ImportError:
        return "", "install huggingface_hub (the extra `text`), or pass the model's folder"
    try:
        folder = hub.snapshot_download(name, revision=revision, allow_patterns=patterns)

        # Only a request for a single file lets the cache record that the model does not have it.
        for file in patterns:
            if "*" not in file and not os.path.exists(os.path.join(folder, file)):
                with contextlib.suppress(hub.errors.EntryNotFoundError):
                    hub.hf_hub_download(name, file, revision=os.path.basename(folder))
        return folder, ""
    except Exception as error:  # the HTTP client's errors have no common base class
        reason = str(error).strip().partition("\n")[0]
        return "", f"{reason} Check the name and the connection, or pass the model's folder"
