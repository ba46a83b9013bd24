"""Opens Parquet files, datasets, lazy frames and functions as Arrow streams for `from_arrow`."""

from __future__ import annotations

import importlib
import itertools
import os
import sys
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

from ._core import FormatError

_BATCH_ROWS = 2048  # 6 MB if each row is a vector of 768 numbers
_BUFFER_BYTES = 1 << 20  # without a buffer, pyarrow reads a whole column of a row group at once


def _pyarrow(part: str = "") -> Any:
    try:
        return importlib.import_module(f"pyarrow{part}")
    except ImportError as error:
        raise ImportError(
            "[from_arrow] source: this needs pyarrow, as the extra spiraltorch-cpp[parquet] has it"
        ) from error


def _reader(schema: Any, batches: Iterable[Any]) -> Any:
    """Returns a stream that checks each batch against the schema, so that its memory is not
    misread."""

    def checked(batch: Any) -> Any:
        if batch.schema.names != schema.names or batch.schema.types != schema.types:
            old, new = ({f.name: str(f.type) for f in one} for one in (schema, batch.schema))
            raise FormatError(f"[from_arrow] the columns changed from {old} to {new}")
        return batch

    return _pyarrow().RecordBatchReader.from_batches(schema, map(checked, batches))


def _projected(schema: Any, wanted: list[str | int], read: Callable[[Any], Iterable[Any]]) -> Any:
    """Returns a stream of the wanted columns, which calls `read(schema)` on its first read."""
    if all(schema.names.count(column) == 1 for column in wanted):
        schema = _pyarrow().schema([schema.field(column) for column in dict.fromkeys(wanted)])
    return _reader(schema, itertools.chain.from_iterable(map(read, [schema])))


def _open_parquet(file: Any) -> Any:
    return _pyarrow(".parquet").ParquetFile(file, buffer_size=_BUFFER_BYTES, pre_buffer=False)


def _open_folder(path: str) -> Any:
    return _pyarrow(".dataset").dataset(path, partitioning="hive")


def _parquet_batches(file: Any, names: list[str], groups: list[int] | None = None) -> Iterator[Any]:
    for batch in file.iter_batches(_BATCH_ROWS, groups, names, use_threads=False):
        yield batch if batch.schema.names == names else batch.select(names)


def _is_list(type_: Any) -> bool:
    pa = _pyarrow()
    return isinstance(type_, pa.ListType | pa.LargeListType | pa.FixedSizeListType)


def _widened(type_: Any) -> Any:
    """Replaces float16 by float32, also inside lists."""
    pa = _pyarrow()
    if not _is_list(type_):
        return pa.float32() if type_ == pa.float16() else type_
    item = type_.value_field.with_type(_widened(type_.value_type))
    if pa.types.is_large_list(type_):
        return pa.large_list(item)
    return pa.list_(item, getattr(type_, "list_size", -1))


def _dataset_schema(dataset: Any) -> Any:
    """Widens float16 in a dataset's schema, which is its first file's and may round later files."""
    return _pyarrow().schema([field.with_type(_widened(field.type)) for field in dataset.schema])


def _elements(array: Any) -> Any:
    return _elements(array.flatten()) if _is_list(array.type) else array


def _cast(batch: Any, schema: Any, path: str) -> Any:
    """Casts a file's batch to the dataset's schema. Raises if a number like 2 would become True."""
    pa = _pyarrow()
    out = batch.cast(schema)
    for name, *columns in zip(schema.names, batch.columns, out.columns, strict=True):
        old, new = map(_elements, columns)
        is_number = pa.types.is_integer(old.type) or pa.types.is_floating(old.type)
        if is_number and pa.types.is_boolean(new.type) and not new.cast(old.type).equals(old):
            raise FormatError(
                f"[from_arrow] {path}, column '{name}': got numbers other than 0 and 1, but the "
                "dataset's type is bool. Pass pyarrow.dataset.dataset(folder, schema=...) with a "
                "numeric type"
            )
    return out


def _dataset_batches(dataset: Any, schema: Any) -> Iterator[Any]:
    """Yields the batches. Reads Parquet files directly, since a scanner reads 1 GiB ahead."""
    pa, datasets = _pyarrow(), _pyarrow(".dataset")
    is_parquet = isinstance(getattr(dataset, "format", None), datasets.ParquetFileFormat)
    try:
        fragments = dataset.get_fragments() if is_parquet else None
    except ValueError:  # the dataset has a filter
        fragments = None
    if fragments is None:
        for batch in dataset.to_batches(columns=schema.names, batch_size=_BATCH_ROWS):
            yield batch.cast(schema)
        return

    for fragment in fragments:
        keys = datasets.get_partition_keys(fragment.partition_expression)
        groups = [group.id for group in fragment.row_groups]
        with fragment.open() as opened:
            file = _open_parquet(opened)
            stored = [name for name in schema.names if name in file.schema_arrow.names]
            for batch in _parquet_batches(file, stored, groups):
                columns = [
                    batch[name] if name in stored else pa.repeat(keys.get(name), len(batch))
                    for name in schema.names
                ]
                yield _cast(pa.record_batch(columns, names=schema.names), schema, fragment.path)


def anchored(source: Any) -> Any:
    """Makes a local path absolute, since the working directory may change between epochs."""
    if isinstance(source, str | bytes | os.PathLike) and os.path.exists(source):
        return Path(os.fsdecode(source)).absolute()
    return source


def is_pyarrow_reader(stream: Any) -> bool:
    """Returns whether the stream is a pyarrow reader. It tests the class, because other libraries'
    readers have the same public methods."""
    pyarrow = sys.modules.get("pyarrow")
    return pyarrow is not None and isinstance(stream, pyarrow.RecordBatchReader)


def open_stream(source: Any, wanted: list[str | int]) -> Any:
    """Returns an Arrow stream object for one epoch, with at least the wanted columns."""
    is_function = callable(source)
    if is_function:
        source = source()
    kind = type(source)
    if hasattr(source, "__arrow_c_stream__"):
        return source

    if isinstance(source, str | bytes | os.PathLike):
        path = os.fsdecode(source)
        if not os.path.isdir(path):
            return _projected(
                _open_parquet(path).schema_arrow,
                wanted,
                lambda schema: _parquet_batches(_open_parquet(path), schema.names),
            )
        return _projected(
            _dataset_schema(_open_folder(path)),
            wanted,
            lambda schema: _dataset_batches(_open_folder(path), schema),
        )
    if hasattr(kind, "schema_arrow"):  # ParquetFile
        return _projected(source.schema_arrow, wanted, lambda s: _parquet_batches(source, s.names))
    if hasattr(kind, "get_fragments"):  # Dataset
        return _projected(_dataset_schema(source), wanted, lambda s: _dataset_batches(source, s))
    if hasattr(kind, "to_reader"):  # Scanner
        return source.to_reader()
    if hasattr(kind, "collect_batches"):  # Polars' LazyFrame
        return source.collect_batches(chunk_size=_BATCH_ROWS)

    if is_function and isinstance(source, Iterable):
        batches = iter(source)
        first = next(batches, None)
        if isinstance(first, _pyarrow().RecordBatch):
            return _reader(first.schema, itertools.chain([first], batches))
    raise TypeError(
        f"[from_arrow] source: got {kind.__name__}, expected an object with __arrow_c_stream__, "
        "the path of Parquet data, a ParquetFile, Dataset or Scanner of pyarrow, a LazyFrame, or a "
        "function that returns one of these or at least one record batch"
    )
