"""`from_text` takes the targets that `from_tensors` takes."""

import array

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import dataset

TEXTS, ENCODER = ["ab", "cd", "ef"], st.NgramEncoder(8)
COLUMN, ROWS = [[1], [2], [3]], [[0, 1], [2, 3], [4, 5]]
TARGETS = {
    "numbers": ([1, 2, 3], [1, 2, 3]),
    "a range": (range(1, 4), [1, 2, 3]),
    "a buffer": (array.array("d", [1, 2, 3]), [1, 2, 3]),
    "one axis": (np.arange(1, 4), [1, 2, 3]),
    "one column": (np.array(COLUMN), COLUMN),
    "two axes": (np.array(ROWS, "f4"), ROWS),
    "lists": (ROWS, ROWS),
    "tuples": (tuple(map(tuple, ROWS)), ROWS),
    "a list of arrays": (list(np.array(ROWS)), ROWS),
    "a tensor": (st.Tensor(ROWS), ROWS),
}


@pytest.mark.parametrize("name", TARGETS)
def test_both_give_the_same_targets(name, tmp_path):
    (targets, expected), path = TARGETS[name], tmp_path / "texts.txt"
    path.write_text("\n".join(TEXTS))
    loaders = [dataset.from_text(texts, ENCODER, targets) for texts in (TEXTS, path)]
    for loader in *loaders, dataset.from_tensors(st.Tensor(3, 1), targets):
        [(_, found)] = loader.batched(3)
        assert found.tolist() == expected


def test_a_generator_gives_a_target_for_each_text():
    [(_, found)] = dataset.from_text(TEXTS, ENCODER, (st.Tensor([row]) for row in ROWS)).batched(3)
    assert found.tolist() == ROWS


def test_another_number_of_rows_is_refused():
    with pytest.raises(st.InvalidArgument, match="targets: got 2, expected 3"):
        dataset.from_text(TEXTS, ENCODER, ROWS[:2])


def test_surplus_targets_of_a_file_are_refused(tmp_path):
    (path := tmp_path / "texts.txt").write_text("\n".join(TEXTS[:2]))
    with pytest.raises(st.InvalidArgument, match="got 3, expected one for each of the 2 lines"):
        list(dataset.from_text(path, ENCODER, ROWS))
