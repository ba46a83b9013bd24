"""src/runtime/calls/README.md has every operation, and names their numbers as the library does."""

import pathlib
import re

import pytest
from conftest import ROOT

Row = tuple[list[str], list[str]]


def page_rows(root: pathlib.Path) -> dict[str, Row]:
    """Of each operation the names in the columns `scalars` and `ints`."""
    rows: dict[str, Row] = {}
    for line in (root / "src/runtime/calls/README.md").read_text(encoding="utf-8").splitlines():
        if not line.startswith("| `"):
            continue
        _, operations, _, scalars, ints, *_ = re.split(r"(?<!\\)\|", line)
        for operation in re.findall(r"`(\w+)`", operations):
            assert operation not in rows, operation
            rows[operation] = re.findall(r"`(\w+)`", scalars), re.findall(r"`([\w.]+)`", ints)
    return rows


def call_rows(root: pathlib.Path) -> dict[str, Row]:
    """The same of the structs of src/runtime/calls, whose comments begin with their operations."""
    headers = (root / "src/runtime/calls").glob("*.hpp")
    text = "\n".join(path.read_text(encoding="utf-8") for path in headers)
    bodies = dict(re.findall(r"^struct (\w+)[^{]*\{(.*?)^\};", text, flags=re.M | re.S))

    def fields(body: str) -> Row:
        """Names that `fields()` ties, doubles first; those of a ball are doubles."""
        row: Row = [], []
        for base, tied in re.findall(r"(\w+)::fields\(\)|std::tie\(([^)]*)\)", body):
            if base:
                for names, more in zip(row, fields(bodies[base]), strict=True):
                    names += more
                continue
            for name in re.split(r",\s*", tied):
                is_double = name.startswith("ball.") or f" double {name} " in body
                row[0 if is_double else 1].append(name.removeprefix("ball."))
        return row

    rows: dict[str, Row] = {}
    for operations, name in re.findall(r"^/// ((?:`\w+` ?)+).*\nstruct (\w+)", text, flags=re.M):
        rows.update(
            {operation: fields(bodies[name]) for operation in re.findall(r"\w+", operations)}
        )
    calls = [body for body in bodies.values() if "fields()" in body]  # the others are results
    assert len(rows) >= len(calls) - 1  # BallSpace is a part of others
    return rows


def test_every_operation_has_one_row(root: pathlib.Path) -> None:
    listed = (root / "include/spiraltorch/runtime/op_id.hpp").read_text(encoding="utf-8")
    operations = re.findall(r"OpInfo\{OpId::(\w+)", listed)
    assert sorted(page_rows(root)) == sorted(operations)


@pytest.mark.parametrize("operation", sorted(call_rows(ROOT)))
def test_numbers_are_named_as_in_the_library(root: pathlib.Path, operation: str) -> None:
    assert page_rows(root)[operation] == call_rows(root)[operation]
