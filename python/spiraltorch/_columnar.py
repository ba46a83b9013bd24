"""Reads and writes Parquet and Feather through pyarrow or Polars, and builds data frames."""

from __future__ import annotations

import csv
import importlib.util
import io
import json
import os
from collections.abc import Iterable
from typing import Any


def _library() -> Any:
    for name in ("pyarrow", "polars"):
        try:
            return importlib.import_module(name)
        except ImportError:
            continue
    raise ImportError("install pyarrow or Polars, as the extra spiraltorch-cpp[parquet] does")


def _as_json(values: Iterable[Any]) -> list[str | None]:
    return [None if value is None else json.dumps(value, default=str) for value in values]


def _magic(path: bytes, data: bytes) -> bytes:
    with open(path, "rb") if path else io.BytesIO(data) as file:
        return file.read(4)


def _arrow_batches(pa: Any, path: bytes, data: bytes) -> tuple[Any, Iterable[Any]]:
    """The schema and the record batches. Parquet is streamed."""
    file = pa.OSFile(os.fsdecode(path)) if path else pa.BufferReader(data)
    magic = _magic(path, data)
    if magic == b"PAR1":
        parquet = importlib.import_module("pyarrow.parquet").ParquetFile(file)
        # Drop the column in which pandas stores the row numbers of a filtered frame.
        schema = pa.schema(f for f in parquet.schema_arrow if not _is_row_index(pa, f))
        return schema, (batch.select(schema.names) for batch in parquet.iter_batches())
    if magic == b"\xff\xff\xff\xff":
        stream = pa.ipc.open_stream(file)
        return stream.schema, stream
    table = importlib.import_module("pyarrow.feather").read_table(file)
    return table.schema, table.to_batches()


def _is_row_index(pa: Any, field: Any) -> bool:
    return bool(field.name == "__index_level_0__" and pa.types.is_integer(field.type))


def _polars_frame(pl: Any, path: bytes, data: bytes) -> Any:
    readers = {b"PAR1": pl.read_parquet, b"\xff\xff\xff\xff": pl.read_ipc_stream}
    with open(path, "rb") if path else io.BytesIO(data) as file:
        frame = readers.get(_magic(path, data), pl.read_ipc)(file)
    return frame.drop(pl.selectors.matches("^__index_level_0__$") & pl.selectors.integer())


def read(path: bytes, data: bytes) -> tuple[Any, list[int]]:
    """Returns an Arrow stream of a file or of `data`, and the indices of the nested columns, which
    the stream holds as JSON."""
    library = _library()
    if library.__name__ == "polars":
        frame = _polars_frame(library, path, data)
        nested = [i for i, dtype in enumerate(frame.dtypes) if dtype.is_nested()]
        return frame.with_columns(
            library.Series(frame.columns[i], _as_json(frame[:, i].to_list()), library.String)
            for i in nested
        ), nested
    schema, batches = _arrow_batches(library, path, data)
    nested = [i for i, field in enumerate(schema) if library.types.is_nested(field.type)]
    for i in nested:
        schema = schema.set(i, library.field(schema.names[i], library.string()))

    def flat(batch: Any) -> Any:
        columns = [
            _as_json(c.to_pylist()) if i in nested else c for i, c in enumerate(batch.columns)
        ]
        return library.record_batch(columns, schema=schema)

    return library.RecordBatchReader.from_batches(schema, map(flat, batches)), nested


def encode(
    form: str,
    text: bytes,
    numbers: list[int],
    source: bytes,
    integers: list[int],
    booleans: list[int],
) -> bytes:
    """Encodes a CSV table as a "parquet" or "feather" file. The first columns come from
    `source`."""
    library, out = _library(), io.BytesIO()
    names = next(csv.reader(io.TextIOWrapper(io.BytesIO(text), "utf-8", newline="")))
    types = dict.fromkeys(names, "string")
    for kind, columns in (("float64", numbers), ("int64", integers), ("boolean", booleans)):
        types.update({names[i]: kind for i in columns})
    if library.__name__ == "polars":
        types = {name: getattr(library, kind.title()) for name, kind in types.items()}
        frame = library.read_csv(io.BytesIO(text), schema=types)
        if source:
            frame = frame.with_columns(_polars_frame(library, source, b""))
        (frame.write_parquet if form == "parquet" else frame.write_ipc)(out)
        return out.getvalue()
    reader = importlib.import_module("pyarrow.csv")
    table = reader.read_csv(
        library.BufferReader(text),
        reader.ReadOptions(block_size=1 << 27),  # fits the longest supported record
        reader.ParseOptions(newlines_in_values=True),
        reader.ConvertOptions(column_types=types, null_values=[""], strings_can_be_null=True),
    )
    if source:
        schema, batches = _arrow_batches(library, source, b"")
        for i, column in enumerate(library.Table.from_batches(batches, schema).columns):
            table = table.set_column(i, schema.field(i), column)
    writer = importlib.import_module(f"pyarrow.{form}")
    (writer.write_table if form == "parquet" else writer.write_feather)(table, out)
    return out.getvalue()


def has_pyarrow() -> bool:
    return importlib.util.find_spec("pyarrow") is not None


def arrow_array(kind: str, data: bytes, offsets: bytes) -> Any:
    """Builds an Arrow array of doubles, or of texts with offsets. NaN and "" become nulls."""
    pa, np = _library(), importlib.import_module("numpy")
    if kind != "large_string":
        return pa.array(np.frombuffer(data), from_pandas=True).cast(kind)
    ends = np.frombuffer(offsets, np.int64)
    is_valid = ends[1:] > ends[:-1]
    buffers = map(pa.py_buffer, (offsets, data, np.packbits(is_valid, bitorder="little")))
    return pa.LargeStringArray.from_buffers(len(is_valid), *buffers)


def data_frame(chunks: dict[str, list[Any]], index: Any) -> Any:
    pa = _library()
    frame = pa.table({name: pa.chunked_array(c) for name, c in chunks.items()}).to_pandas()
    return frame if index is None else frame.set_axis(index)
