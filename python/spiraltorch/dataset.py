"""Samples from memory and files, in orders that depend on seed and epoch alone, in batches."""

from ._batch import Batch
from ._core import (
    DataIterator,
    DataLoader,
    EncodedColumn,
    EncodedTarget,
    Table,
    TableColumn,
    TableEncoding,
    from_arrow,
    from_csv,
    from_jsonl,
    from_npy,
    from_table,
    from_tensors,
    from_text,
    from_tokens,
    from_vec,
)

__all__ = [
    "Batch",
    "DataIterator",
    "DataLoader",
    "EncodedColumn",
    "EncodedTarget",
    "Table",
    "TableColumn",
    "TableEncoding",
    "from_arrow",
    "from_csv",
    "from_jsonl",
    "from_npy",
    "from_table",
    "from_tensors",
    "from_text",
    "from_tokens",
    "from_vec",
]
