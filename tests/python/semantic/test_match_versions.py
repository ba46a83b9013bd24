"""`match` prefers equal ids among nodes with the same label."""

import pytest

from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import SemanticIndex

COMMON = ["1,,Business", "10,1,Business Operations Specialists", "111,11,Logisticians"]
OLD = [*COMMON, "11,10,Logisticians"]
NEW = [*COMMON, "11,10,Logisticians and Project Managers", "112,11,Project Managers"]


@pytest.fixture
def table(tmp_path):
    def read(rows):
        (tmp_path / "t.csv").write_text("\n".join(["id,parent_id,name", *rows, ""]))
        return Hierarchy.read(tmp_path / "t.csv")

    return read


@pytest.mark.parametrize("equivalent", [False, True])
@pytest.mark.parametrize(("source", "target"), [(OLD, NEW), (NEW, OLD)])
def test_an_unchanged_leaf_is_its_own_counterpart(table, source, target, equivalent):
    mapping = SemanticIndex(table(source)).match(table(target), equivalent=equivalent)
    assert mapping["111"][0][0] == "111"
    assert not equivalent or mapping.reason("111") == "same label"


def test_a_confirmed_pair_comes_before_equal_ids(table):
    index = SemanticIndex(table(OLD))
    mapping = index.match(table(NEW), equivalent=True, confirmed={"11": "111"})
    assert mapping["11"][0][0] == "111" and "111" not in dict(mapping["111"])


def test_row_numbers_do_not_pair_namesakes(table):
    old = ["1,,Food", "2,1,Bread", "3,1,Other", "4,,Tools", "5,4,Saws", "6,4,Other"]
    new = ["1,,Tools", "2,1,Saws", "3,1,Other", "4,,Food", "5,4,Bread", "6,4,Other"]
    mapping = SemanticIndex(table(old)).match(table(new), equivalent=True)
    assert (mapping["3"][0][0], mapping["6"][0][0]) == ("6", "3")
