"""What each entry point makes of a Python value as a name. None stands for an error."""

import decimal
import pickle

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch._sklearn_metrics import level_name
from spiraltorch.sklearn import HierarchyEncoder

BIG = 2.0**53 + 2


def as_parent(value):
    parents = st.Hierarchy.from_edges([("child", value), ("other", "root")]).parents("child")
    return parents[0] if parents else ""


def as_text(value):
    def train(text):
        classifier = st.classify.PathClassifier(epochs=1, dim=32)
        classifier.fit([(text, "x"), ("z", "y")], ["a", "b"])
        return pickle.dumps(classifier)

    found = train(value)
    return next(t for t in ("", "1", "7", "dog", "True", str(2**70)) if train(t) == found)


def as_category(value):
    column = np.array([[value], ["other"]], dtype=object)
    nodes = (
        HierarchyEncoder(method="ancestors", handle_unknown="origin").fit(column).hierarchy_.nodes
    )
    return next((name for name in nodes if name not in ("all", "other")), "")


def as_class(value):
    rows = {"x": [1.0, 2.0, 3.0], "y": [value, "other", "third"]}
    table = st.dataset.from_table(rows, "y")
    return next((name for name in table.classes if name not in ("other", "third")), "")


READERS = (as_parent, as_text, as_category, level_name, as_class)
CASES = [
    ("dog", ["dog"] * 5),
    (7, ["7"] * 5),
    (np.int8(7), ["7"] * 5),
    (2**70, [str(2**70)] * 5),
    (7.0, ["7"] * 5),
    (np.float32(7), ["7"] * 5),
    (None, [""] * 5),
    (pd.NaT, [""] * 5),
    (decimal.Decimal("NaN"), [""] * 5),
    (float("nan"), [""] * 5),
    (pd.NA, [""] * 5),
    (True, [None, "1", "True", "True", "True"]),
    (7.5, [None, None, "7.5", "7.5", "7.5"]),
    (decimal.Decimal("7.5"), [None, None, "7.5", "7.5", "7.5"]),
    (BIG, [str(int(BIG)), None, None, str(int(BIG))]),
]


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize(("value", "names"), CASES, ids=lambda case: repr(case)[:20])
def test_a_value_as_a_name(value, names):
    for read, name in zip(READERS, names, strict=False):
        if name is None:
            with pytest.raises((TypeError, ValueError)):
                read(value)
        else:
            assert read(value) == name, read.__name__
