"""Heads, input forms and file formats for the tests of rules that hold for all of them."""

import collections
import contextlib
import csv
import gzip
import io
import json
import lzma
import re
import tarfile
import warnings
import zipfile

import openpyxl
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest
import yaml
from table_formats import FILES

import spiraltorch as st
from spiraltorch.classify import PathClassifier


def heads():
    with pytest.raises(st.InvalidArgument) as refusal:
        PathClassifier(head="?")
    return re.findall(r"'(\w+)'", str(refusal.value).partition("expected")[2])


def format_names():
    """Of all formats that are read."""
    with pytest.raises(st.InvalidArgument) as refusal:
        st.Hierarchy.read(__file__, format="?")
    return str(refusal.value).partition("expected one of ")[2].split(", ")


def parameters(function):
    """The names of a bound function's parameters."""
    text = re.sub(r"\[[^()]*?\](?=[,) ])", "", function.__nb_signature__[0][0])
    return re.findall(r"[(,] ?(\w+):", text)


def methods_with(*names):
    found = vars(PathClassifier).items()
    return sorted(
        name
        for name, method in found
        if hasattr(method, "__nb_signature__") and set(names) & set(parameters(method))
    )


@contextlib.contextmanager
def heard():
    """Collects the texts of warnings."""
    texts = []
    with warnings.catch_warnings():
        warnings.simplefilter("always")
        warnings.showwarning = lambda message, *_: texts.append(str(message))
        yield texts


def records(table):
    return [dict(zip(table, row, strict=True)) for row in zip(*table.values(), strict=True)]


def named_tuples(table):
    row = collections.namedtuple("Row", table)
    return [row(**record) for record in records(table)]


# Each makes an argument of a dict of columns.
NAMED_FORMS = {
    "pandas": pd.DataFrame,
    "polars": pl.DataFrame,
    "arrow": pa.table,
    "dicts": records,
    "named tuples": named_tuples,
    "series": lambda table: [pd.Series(record, dtype=object) for record in records(table)],
}
PLAIN_FORMS = {
    "tuples": lambda table: list(zip(*table.values(), strict=True)),
    "array": lambda table: pd.DataFrame(table).to_numpy(),
}


def delimited(table, delimiter=","):
    out = io.StringIO()
    csv.writer(out, delimiter=delimiter).writerows([table, *zip(*table.values(), strict=True)])
    return out.getvalue().encode()


def workbook(table, **other_sheets):
    book, out = openpyxl.Workbook(), io.BytesIO()
    for name, columns in {"first": table, **other_sheets}.items():
        sheet = book.create_sheet(name)
        for row in [list(columns), *zip(*columns.values(), strict=True)]:
            sheet.append(row)
    book.remove(book.active)
    book.save(out)
    return out.getvalue()


def zipped(members):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for name, content in members.items():
            archive.writestr(name, content)
    return out.getvalue()


def tarred(members):
    """A member that is a string is a link to that name."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, content in members.items():
            entry = tarfile.TarInfo(name)
            if isinstance(content, str):
                entry.type, entry.linkname, content = tarfile.SYMTYPE, content, b""
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return out.getvalue()


ARCHIVES = {"zip": zipped, "tar": tarred}
# By the format's name, then by a file's suffix: the bytes of a dict of columns.
TABLE_FORMATS = {
    "csv": {
        "csv": delimited,
        "tsv": lambda table: delimited(table, "\t"),
        "csv.gz": lambda table: gzip.compress(delimited(table, ";")),
        "csv.xz": lambda table: lzma.compress(delimited(table), preset=0),
    },
    "json": {
        "json": lambda table: json.dumps(records(table), indent=1).encode(),
        "jsonl": lambda table: "\n".join(map(json.dumps, records(table))).encode(),
    },
    "xlsx": {"xlsx": workbook},
    "yaml": {"yaml": lambda table: yaml.safe_dump(records(table), sort_keys=False).encode()},
    **{name: {name: FILES[name]} for name in ("parquet", "arrow", "arrowstream", "feather")},
    **{
        name: {name: lambda table, pack=pack: pack({"t.csv": delimited(table)})}
        for name, pack in ARCHIVES.items()
    },
}
WRITERS = {suffix: write for kind in TABLE_FORMATS.values() for suffix, write in kind.items()}


def written(folder, suffix, table):
    path = folder / f"table.{suffix}"
    path.write_bytes(WRITERS[suffix](table))
    return path


def labelled(classifier, path, **options):
    """The rows that `label_file` writes."""
    out = path.parent / "out.csv"
    count = classifier.label_file(path, out, **options)
    with out.open(newline="", encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    assert len(rows) == count
    return rows
