"""The same columns in every form and file format that table models take."""

import csv
import gzip
import io
import json
import lzma
import tarfile
import zipfile

import openpyxl
import pandas as pd
import polars as pl
import pyarrow as pa
import yaml


def records(columns):
    return [dict(zip(columns, row, strict=True)) for row in zip(*columns.values(), strict=True)]


def delimited(columns, delimiter=","):
    out = io.StringIO()
    writer = csv.writer(out, delimiter=delimiter, lineterminator="\n")
    writer.writerows([list(columns), *zip(*columns.values(), strict=True)])
    return out.getvalue().encode()


def workbook(columns):
    book, out = openpyxl.Workbook(), io.BytesIO()
    for row in [list(columns), *zip(*columns.values(), strict=True)]:
        book.active.append(row)
    book.save(out)
    return out.getvalue()


def zipped(columns):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        archive.writestr("rows.csv", delimited(columns))
    return out.getvalue()


def tarred(columns):
    out, content, member = io.BytesIO(), delimited(columns), tarfile.TarInfo("rows.csv")
    member.size = len(content)
    with tarfile.open(fileobj=out, mode="w") as archive:
        archive.addfile(member, io.BytesIO(content))
    return out.getvalue()


def columnar(write):
    def encoded(columns):
        out = io.BytesIO()
        write(pl.from_arrow(pa.table(columns)), out)
        return out.getvalue()

    return encoded


# By the file's suffix.
FILES = {
    "csv": delimited,
    "tsv": lambda columns: delimited(columns, "\t"),
    "semicolons.csv": lambda columns: delimited(columns, ";"),
    "csv.gz": lambda columns: gzip.compress(delimited(columns)),
    "csv.xz": lambda columns: lzma.compress(delimited(columns), preset=0),
    "json": lambda columns: json.dumps(records(columns)).encode(),
    "jsonl": lambda columns: "\n".join(map(json.dumps, records(columns))).encode(),
    "yaml": lambda columns: yaml.safe_dump(records(columns), sort_keys=False).encode(),
    "parquet": columnar(pl.DataFrame.write_parquet),
    "feather": columnar(pl.DataFrame.write_ipc),
    "arrow": columnar(pl.DataFrame.write_ipc),
    "arrowstream": columnar(pl.DataFrame.write_ipc_stream),
    "xlsx": workbook,
    "zip": zipped,
    "tar": tarred,
}
OBJECTS = {
    "columns": dict,
    "records": records,
    "labelled": lambda columns: {name: dict(enumerate(cells)) for name, cells in columns.items()},
    "pandas": lambda columns: pd.DataFrame(columns, dtype=object),
    "polars": pl.DataFrame,
    "pyarrow": pa.table,
}
FORMS = [*FILES, *OBJECTS]


def in_form(form, columns, folder):
    if form in OBJECTS:
        return OBJECTS[form](columns)
    path = folder / f"rows.{form}"
    path.write_bytes(FILES[form](columns))
    return path
