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


# The id, the parent, and the labels in German, English and Swedish.
SUBJECTS = [
    "n,,Naturwissenschaften,Natural sciences,Naturvetenskap",
    "n1,n,Erdkunde,Geography,Geografi",
    "n2,n,Sternkunde,Astronomy,Astronomi",
    "n3,n,Lebenswissenschaften,Life sciences,Livsvetenskap",
    "w,,Wirtschaftswissenschaften,Economics,Ekonomi",
    "w1,w,Betriebswirtschaft,Business administration,Företagsekonomi",
    "w2,w,Wirtschaftsrecht,Commercial law,Handelsrätt",
]


def read_subjects(path, titles, columns, rows=SUBJECTS, prefix=""):
    cells = [row.split(",") for row in rows]
    lines = [[prefix + c[0], c[1] and prefix + c[1], *(c[i] for i in columns)] for c in cells]
    path.write_text("\n".join([f"id,parent,{titles}", *map(",".join, lines), ""]), encoding="utf-8")
    return Hierarchy.read(path)


@pytest.mark.parametrize("equivalent", [False, True])
@pytest.mark.parametrize(
    ("own", "others"),
    [
        ("prefLabel@de", "prefLabel@en,prefLabel@de,prefLabel@sv"),
        ("label", "label,synonyms,definition"),
    ],
)
def test_a_shared_translation_or_synonym_pairs_two_nodes(own, others, equivalent, tmp_path):
    ours = read_subjects(tmp_path / "a.csv", own, [2], prefix="x")
    theirs = read_subjects(tmp_path / "b.csv", others, [3, 2, 4])
    for source, target in (ours, theirs), (theirs, ours):
        mapping = SemanticIndex(source).match(target, equivalent=equivalent)
        assert [mapping[node][0][0].lstrip("x") for node in source.nodes] == [
            node.lstrip("x") for node in source.nodes
        ]


def test_ids_pair_namesakes_whose_shown_labels_are_in_other_languages(tmp_path):
    rows = [*SUBJECTS, "w3,w,Sonstiges,Other,Annat", "w4,w,Sonstiges,Miscellaneous,Diverse"]
    ours = read_subjects(tmp_path / "a.csv", "prefLabel@de", [2], rows)
    theirs = read_subjects(tmp_path / "b.csv", "prefLabel@en,prefLabel@de", [3, 2], rows[::-1])
    mapping = SemanticIndex(ours).match(theirs)
    assert [mapping[node][0] for node in ("w3", "w4")] == [("w3", 1), ("w4", 1)]
