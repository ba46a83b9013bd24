"""What a reviewer does to a mapping in a spreadsheet, and duplicates in a catalogue."""

import pandas as pd
import pytest

from spiraltorch.semantic import SemanticIndex

OURS = SemanticIndex([("Chairs", "Home"), ("Lamps", "Home")])
THEIRS = [("Chairs", "House"), ("Armchairs", "House"), ("Lamps", "House")]


def candidates(path, **options):
    """The rows of the three candidates of Chairs, as a spreadsheet shows them."""
    OURS.match(THEIRS, k=3, **options).write(path)
    separator = "," if path.suffix == ".csv" else "\t"
    rows = pd.read_csv(path, sep=separator, comment="#", dtype=str)
    return rows[rows.iloc[:, 1] == "Chairs"].reset_index(drop=True)


@pytest.mark.parametrize(
    ("name", "column", "mark", "options"),
    [
        ("m.csv", "tier", "exact", {}),
        ("m.csv", "tier", "close", {}),
        ("m.csv", "tier", "exact", {"rejected": [("Lamps", "House")]}),
        ("m.sssom.tsv", "predicate_id", "skos:exactMatch", {}),
    ],
)
def test_a_marked_candidate_precedes_the_first(tmp_path, name, column, mark, options):
    rows = candidates(tmp_path / name, **options)
    rows.loc[1, column] = mark
    second = rows["target" if name == "m.csv" else "object_label"][1]
    assert OURS.match(THEIRS, confirmed=rows)["Chairs"] == [(second, 1)]


def test_an_erased_object_does_not_confirm_the_next_candidate(tmp_path):
    rows = candidates(tmp_path / "m.sssom.tsv")
    rows.loc[0, ["object_id", "object_label"]] = ""
    mapping = OURS.match(THEIRS, confirmed=rows)
    assert mapping["Chairs"] == OURS.match(THEIRS)["Chairs"]
    assert mapping.reason("Chairs") == "closest"


@pytest.mark.parametrize(
    ("name", "edits"),
    [
        ("m.csv", {"tier": "no match"}),
        (
            "m.sssom.tsv",
            {
                "predicate_id": "skos:broadMatch",
                "object_id": "sssom:NoTermFound",
                "object_label": "",
            },
        ),
    ],
)
def test_no_match_in_the_first_row_does_not_confirm_the_next_candidate(tmp_path, name, edits):
    rows = candidates(tmp_path / name)
    rows.loc[1:, "predicate_id"] = "skos:closeMatch"
    for column, value in edits.items():
        rows.loc[0, column] = value
    assert OURS.match(THEIRS, confirmed=rows)["Chairs"] == []


def test_a_source_label_of_another_node_gets_a_warning(tmp_path):
    ours, review = tmp_path / "ours.csv", tmp_path / "review.csv"
    ours.write_text("id,parent,label\n1,,Home\n1.1,1,Rugs\n1.10,1,Seats\n")
    index = SemanticIndex(ours)
    review.write_text("source,source_label,target\n1.10,Former name,Chairs\n")
    assert index.match(THEIRS, confirmed=review)["1.10"] == [("Chairs", 1)]
    review.write_text("source,source_label,target\n1.1,Seats,Chairs\n")
    with pytest.warns(RuntimeWarning, match="line 2: the label 'Seats' is not that of the source"):
        index.match(THEIRS, confirmed=review)


@pytest.mark.parametrize("defined", [False, True])
def test_definitions_do_not_hide_equal_names_from_an_audit(tmp_path, defined):
    bar, work = "A backless seat for a bar or kitchen counter", "Workshop equipment on wheels"
    rows = {
        "id": ["home", "seating", "office", "a", "b", "c", "d"],
        "parent": ["", "home", "home", "seating", "seating", "office", "office"],
        "label": ["Home", "Seating", "Office", "Stools", "Bar stools", "Stools", "Work stools"],
    }
    if defined:
        rows["definition"] = ["", "", "", bar, bar, work, work]
    pd.DataFrame(rows).to_csv(tmp_path / "ours.csv", index=False)
    duplicates = SemanticIndex(tmp_path / "ours.csv").audit().duplicates
    assert {"a", "c"} in [{pair.first, pair.second} for pair in duplicates]
