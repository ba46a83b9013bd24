"""What holds the data makes no difference: lists, arrays, pandas, Polars or Arrow.

Each parameter that takes a sequence, a mask or a table gives the result of plain lists, or a clear
error. A new one may need an example in `holder_calls.py`. The wheels of Python 3.11 and 3.12 are
built differently, so `tools/check_wheels.sh` runs this file on both.
"""

import contextlib
import copy
import pathlib
import re
import warnings

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest
from holder_calls import FILES, WITHOUT_LISTS, discover, example_of, made, outcome
from only_dlpack import OnlyDLPack

import spiraltorch as st

PARAMETERS = [found for found in discover() if not WITHOUT_LISTS.match(str(found))]
COLUMN_NAMES = {"dataset.from_table-skip", "dataset.from_csv-inputs", "dataset.from_arrow-targets"}
# Item i belongs to class or node i, so the labels of a Series count.
BY_LABEL = {"CrossEntropy.__init__-class_weights", "Hierarchy.from_parents-parents"}
BY_LABEL |= {"CrossEntropy.__init__-weight"}


def with_indexes(clean):
    """The same rows with the indexes that sorting, filtering and labelling leave."""
    count = len(clean)
    rotated = [(i + 1) % count for i in range(count)]
    return {
        "pandas": clean,
        "pandas, sorted": clean.set_axis(rotated),
        "pandas, filtered": clean.set_axis([i * i + 1 for i in range(count)]),
        "pandas, labelled": clean.set_axis([f"r{i}" for i in rotated]),
        "pandas, named": clean.set_axis(pd.Index(rotated, name="row")),
    }


def holders_of_items(items):
    holders = with_indexes(pd.Series(items)) | {
        "pandas, objects": pd.Series(items, dtype=object)[::-1].reset_index(drop=True)[::-1],
        "tuple": tuple(items),
        "NumPy": np.array(items),
        "NumPy, objects": np.array(items, dtype=object),
    }
    if not isinstance(items[0], complex):
        holders["Polars"] = pl.Series(items)
        holders["Arrow"] = pa.array(items)
        holders["Arrow, chunks"] = pa.chunked_array([items[:1], items[1:]])
    if isinstance(items[0], int | float):
        holders["DLPack"] = OnlyDLPack(np.array(items))
    if isinstance(items[0], str):  # the name of a column is none of its values
        holders["one column of pandas"] = pd.DataFrame({items[-1]: items})
    return holders


def holders_of_table(columns):
    frames = with_indexes(pd.DataFrame(columns))
    return frames | {
        "Polars": pl.DataFrame(columns),
        "Arrow": pa.table(columns),
        "Arrow, of sorted pandas": pa.table(frames["pandas, sorted"]),
    }


def holders_of_rows(rows):
    holders = {"NumPy": np.array(rows), "NumPy, objects": np.array(rows, dtype=object)}
    holders["column of vectors"] = with_indexes(pd.Series(rows))["pandas, sorted"]
    holders["rows of a frame"] = [pd.Series(row, range(len(row))[::-1]) for row in rows]
    if isinstance(rows[0][0], int | float):
        holders["DLPack"] = OnlyDLPack(np.array(rows))
    if isinstance(rows[0][0], complex):
        return holders | with_indexes(pd.DataFrame(rows))
    columns = {f"c{j}": list(column) for j, column in enumerate(zip(*rows, strict=True))}
    numbered = pd.DataFrame(rows, columns=range(len(columns))[::-1])
    holders |= holders_of_table(columns) | {"pandas, numbered columns": numbered}
    del holders["Arrow, of sorted pandas"]  # it shows the index as a column
    return holders


def holders_of(lists):
    if isinstance(lists, dict):
        return holders_of_table(lists)
    return holders_of_rows(lists) if isinstance(lists[0], list) else holders_of_items(lists)


def reference_of(parameter, lists):
    """A table of edges is given as pairs. Some parameters take only frames."""
    if isinstance(lists, dict) and "TableRows" not in parameter.annotation:
        is_frame = re.search("ArrowStream|Frame", parameter.annotation)
        return pa.table(lists) if is_frame else list(zip(*lists.values(), strict=True))
    return copy.deepcopy(lists)


@pytest.fixture(scope="module", autouse=True)
def in_a_folder(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path_factory.mktemp("holders"))
        for name, text in FILES.items():
            pathlib.Path(name).write_text(text, encoding="utf-8")
        yield


def test_the_search_finds_sequences_masks_and_tables():
    found = set(map(str, PARAMETERS))
    assert found > {"HierarchyEmbedding.from_points-names", "Index.within-rows", "fit_table-rows"}
    assert found > BY_LABEL | {"Adam.__init__-betas", "geometry.dist-x"}
    assert len(found) > 500


@pytest.mark.parametrize("parameter", PARAMETERS, ids=str)
def test_every_holder_gives_the_result_of_lists_or_an_error(parameter):
    lists = made(example_of(parameter)[parameter.name])
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", RuntimeWarning)  # the examples are too small to train on
        expected = outcome(parameter, reference_of(parameter, lists))
        accepted, wrong = set(), []
        for name, holder in holders_of(lists).items():
            if str(parameter) in COLUMN_NAMES and name == "one column of pandas":
                continue  # a frame stands for the names of its columns there
            wanted = expected
            with contextlib.suppress(TypeError, st.Error):
                found = outcome(parameter, holder)
                accepted.add(name)
                is_by_label = str(parameter) in BY_LABEL and isinstance(holder, pd.Series)
                if is_by_label and set(holder.index) == set(range(len(holder))):
                    wanted = outcome(parameter, holder.sort_index().tolist())
                wrong += [name] if found != wanted else []
    assert not wrong

    # An index decides nothing, not even whether the call is accepted. Only labels that are among
    # the parents may be ids, and are refused.
    if str(parameter) == "Hierarchy.from_parents-parents":
        accepted.add("pandas, filtered")
    if "pandas" in accepted:
        assert accepted >= set(with_indexes(pd.Series([0])))
