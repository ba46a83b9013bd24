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
