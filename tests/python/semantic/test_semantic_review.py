"""Exact and close matches, and a reviewer's decisions. The pairs of names are model-labelled."""

import csv
import pickle
from pathlib import Path

import pandas as pd
import pytest
import yaml
from cli_walk import run
from conftest import ROOT

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import HierarchyMapping, SemanticIndex

SIBLINGS = ["Garden furniture", "Kitchen knives", "Winter coats", "Board games"]
pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")


def shop(*names: str) -> list[tuple[str, str]]:
    return [("Goods", "Shop"), *((name, "Goods") for name in names)]


def among_siblings(ours: str, theirs: str) -> HierarchyMapping:
    return SemanticIndex(shop(ours, *SIBLINGS)).match(shop(theirs, *SIBLINGS), equivalent=True)


@pytest.mark.parametrize(
    ("ours", "theirs"),
    [
        ("type 1 diabetes", "Type I diabetes"),
        ("T-shirts", "T shirts"),
        ("Note books", "Notebooks"),
        ("Salt & pepper", "Salt and Pepper"),
        ("Men\u2019s shoes", "men's shoes"),
        ("Freezer \u221220 C", "freezer -20 C"),
        ("Vitamin B12", "Vitamin B-12"),
    ],
)
def test_match_grades_equal_names_as_exact(ours: str, theirs: str) -> None:
    mapping = among_siblings(ours, theirs)
    assert mapping[ours][0][0] == theirs
    assert (mapping.tier(ours), mapping.reason(ours)) == ("exact", "same label")


@pytest.mark.parametrize(
    ("ours", "theirs"),
    [
        ("Louis XIV chairs", "Louis 14 chair"),
        ("T-shirts", "T shirt"),
        ("Head of department", "Department head"),
    ],
)
def test_another_ending_or_order_still_matches(ours: str, theirs: str) -> None:
    mapping = among_siblings(ours, theirs)
    assert (mapping[ours][0][0], mapping.tier(ours)) == (theirs, "close")


@pytest.mark.parametrize(
    ("ours", "theirs"),
    [
        ("Cable 1.5 m", "Cable 15 m"),
        ("Cable .5 m", "Cable 5 m"),
        ("Bolt 1/2 inch", "Bolt 12 inch"),
        ("Size 1 2", "Size 12"),
        ("Chromosome X", "Chromosome 10"),
        ('Pipe 6"', "Pipe 6'"),
        ("x != y", "x = y"),
        ("Children < 5 years", "Children > 5 years"),
        ("Freezer -20 C", "Freezer 20 C"),
        ("CD4+ T cell", "CD4- T cell"),
        ("Type II diabetes", "Type III diabetes"),
        ("Desks with drawers", "Desks without drawers"),
        ("Cars", "Care"),
        ("Imports", "Exports"),
    ],
)
def test_equal_siblings_do_not_create_a_match(ours: str, theirs: str) -> None:
    mapping = among_siblings(ours, theirs)
    assert (mapping[ours], mapping.tier(ours), mapping.reason(ours)) == ([], None, None)


@pytest.mark.parametrize(
    ("ours", "theirs"),
    [("HDMI to VGA", "VGA to HDMI"), ("Men's shoes", "Women's shoes"), ("$5 cards", "5% cards")],
)
def test_different_names_are_never_exact(ours: str, theirs: str) -> None:
    assert among_siblings(ours, theirs).tier(ours) != "exact"


@pytest.mark.parametrize("equivalent", [False, True])
@pytest.mark.parametrize("names", [("Age < 18", "Age > 18"), ("Milk chocolate", "Chocolate milk")])
def test_an_identical_name_wins(names: tuple[str, str], equivalent: bool) -> None:
    mapping = SemanticIndex(shop(*names)).match(shop(*names[::-1]), equivalent=equivalent)
    assert tuple(mapping[name][0][0] for name in names) == names


@pytest.mark.parametrize(
    ("scope", "grade"),
    [("EXACT", ("exact", "same synonym")), ("RELATED", ("close", "related synonym"))],
)
def test_only_proper_synonyms_are_exact(tmp_path: Path, scope: str, grade: tuple[str, str]) -> None:
    others = "".join(f'synonym: "kind {letter * 3}" EXACT []\n' for letter in "abcdefghij")
    path = tmp_path / "a.obo"
    path.write_text(f'[Term]\nid: sofa\nis_a: seat\n{others}synonym: "couch" {scope} []\n')
    mapping = SemanticIndex(path).match([("Couch", "Goods")], equivalent=True)
    assert (mapping.tier("sofa"), mapping.reason("sofa")) == grade


OURS = shop("Sofas", "Lamps", "Rugs", "Vases", "Clocks", "HDMI to VGA", *SIBLINGS)
THEIRS = shop("Couches", "Lamps", "Rugs", "Vases", "Clocks", "VGA to HDMI", *SIBLINGS)
NO_TERM = "sssom:NoTermFound"
EDITS = {
    "m.csv": {
        "Sofas": {"target": "Couches", "tier": "close"},
        "Lamps": {"tier": "rejected"},
        "Rugs": {"tier": "no match"},
        "Vases": {"tier": "close"},
        "HDMI to VGA": {"tier": "exact"},
    },
    "m.sssom.tsv": {
        "Lamps": {"predicate_modifier": "Not"},
        "Rugs": {"object_id": NO_TERM},
        "Vases": {"predicate_id": "skos:closeMatch"},
        "HDMI to VGA": {"predicate_id": "owl:equivalentClass"},
    },
}


def edit(path: Path) -> None:
    """Edits and saves the file as a spreadsheet does, with rows of one length and CRLF."""
    delimiter, key = (",", "source") if path.suffix == ".csv" else ("\t", "subject_label")
    rows = list(csv.reader(path.read_text().splitlines(), delimiter=delimiter))
    titles = next(row for row in rows if key in row)
    for row in rows:
        row += [""] * (len(titles) - len(row))
        for title, value in EDITS[path.name].get(row[titles.index(key)], {}).items():
            row[titles.index(title)] = value
    with path.open("w", newline="", encoding="utf-8-sig") as file:
        csv.writer(file, delimiter=delimiter).writerows(rows)


@pytest.mark.parametrize("equivalent", [True, False])
@pytest.mark.parametrize("name", EDITS)
def test_decisions_survive_the_loop_of_match_and_review(
    tmp_path: Path, name: str, equivalent: bool
) -> None:
    index, path = SemanticIndex(OURS), tmp_path / name
    index.match(THEIRS, equivalent=True).write(path)
    edit(path)
    for following in (name, "next.sssom.tsv", "next.csv", "last.tsv"):
        mapping = index.match(THEIRS, confirmed=path, equivalent=equivalent)
        assert "Lamps" not in dict(mapping["Lamps"])
        assert mapping["Rugs"] == []
        assert (mapping.tier("Vases"), mapping.tier("HDMI to VGA")) == ("close", "exact")
        assert mapping.reason("Vases") == "reviewed"
        assert name != "m.csv" or mapping["Sofas"] == [("Couches", 1)]
        pickle.loads(pickle.dumps(mapping)).write(path := tmp_path / following)
    rows = pd.read_csv(
        tmp_path / "next.sssom.tsv", sep="\t", comment="#", index_col="subject_label"
    )
    assert rows.object_id["Rugs"] == NO_TERM
    assert rows.predicate_modifier.dropna().to_dict() == {"Lamps": "Not"}
    assert name == "m.csv" or rows.predicate_id["HDMI to VGA"] == "owl:equivalentClass"
    for frame in (rows, mapping.to_pandas()):
        assert index.match(THEIRS, confirmed=frame, equivalent=equivalent)["Rugs"] == []


def test_rejected_pairs_as_an_argument() -> None:
    index = SemanticIndex(OURS)
    rejected = [("Lamps", "Lamps"), ("Rugs", None), (None, "Vases")]
    mapping = index.match(THEIRS, equivalent=True, rejected=rejected)
    assert mapping["Lamps"] == mapping["Rugs"] == mapping["Vases"] == []
    with pytest.raises(ValueError, match="another decision rules it out"):
        index.match(THEIRS, confirmed={"Rugs": "Lamps"}, rejected=rejected)


def test_other_predicates_are_kept_and_exclude_their_pairs(tmp_path: Path) -> None:
    path = tmp_path / "m.sssom.tsv"
    path.write_text("subject_id\tpredicate_id\tobject_id\nLamps\towl:differentFrom\tLamps\n")
    with pytest.warns(RuntimeWarning, match="kept, and exclude their pairs"):
        mapping = SemanticIndex(OURS).match(THEIRS, confirmed=path, equivalent=True)
    mapping.write(path)
    assert mapping["Lamps"] == []
    assert "source:Lamps\tLamps\towl:differentFrom\t\ttarget:Lamps" in path.read_text()


def test_an_appended_pair_precedes_the_row_of_the_unmatched_node(tmp_path: Path) -> None:
    index, path = SemanticIndex(OURS), tmp_path / "m.csv"
    index.match(THEIRS, equivalent=True).write(path)
    path.write_text(path.read_text() + "Sofas,Sofas,Couches,Couches,1,1\n")
    for confirmed in (path, pd.read_csv(path), pd.read_csv(path)[["source", "target"]]):
        assert index.match(THEIRS, confirmed=confirmed, equivalent=True)["Sofas"] == [
            ("Couches", 1)
        ]


@pytest.mark.parametrize(
    ("row", "message"),
    [
        ("Beds,Lamps,", "line 3: in the source hierarchy, .*'Beds'"),
        ("Lamps,Beds,", "line 3: in the target hierarchy, .*'Beds'"),
        ("Couches,Sofas,", "line 3: .*swap the two hierarchies"),
        ("Lamps,Lamps,wrong", "line 3: tier: got 'wrong'"),
        ("Rugs,Lamps,", "line 3: the source 'Rugs' has two confirmed"),
        ("Rugs,Rugs,rejected", "line 2: .*another decision rules it out"),
    ],
)
def test_errors_name_the_file_the_line_and_the_side(tmp_path: Path, row: str, message: str) -> None:
    (tmp_path / "m.csv").write_text(f"source,target,tier\nRugs,Rugs,exact\n{row}\n")
    with pytest.raises(st.Error, match=f"m.csv, {message}"):
        SemanticIndex(OURS).match(THEIRS, confirmed=tmp_path / "m.csv")


def test_ids_that_pandas_or_the_formula_guard_changed_are_found(tmp_path: Path) -> None:
    (tmp_path / "m.csv").write_text("source,target\n2.0,'=x\n3.0,\n")
    index = SemanticIndex([("2", "Shop"), ("3", "Shop")])
    assert index.match(shop("=x"), confirmed=tmp_path / "m.csv")["2"] == [("=x", 1)]


def test_sssom_metadata_may_be_in_a_file_of_its_own(tmp_path: Path) -> None:
    (tmp_path / "m.sssom.yml").write_text("curie_map:\n  a: http://a.example/\n")
    (tmp_path / "m.sssom.tsv").write_text("subject_id\tobject_id\na:Sofas\tCouches\n")
    mapping = SemanticIndex(shop("http://a.example/Sofas")).match(
        THEIRS, confirmed=tmp_path / "m.sssom.tsv"
    )
    assert mapping["http://a.example/Sofas"] == [("Couches", 1)]


def test_sssom_without_matches_has_a_curie_map(tmp_path: Path) -> None:
    path = tmp_path / "m.sssom.tsv"
    SemanticIndex([("plum", "fruit")]).match([("wagon", "vehicle")], equivalent=True).write(path)
    *metadata, _titles = path.read_text().splitlines()
    assert yaml.safe_load("\n".join(line[1:] for line in metadata))["curie_map"]


def test_the_command_shows_tiers_and_reasons(tmp_path: Path) -> None:
    files = [str(tmp_path / name) for name in ("ours.csv", "theirs.csv")]
    for file, edges in zip(files, (OURS, THEIRS), strict=True):
        Hierarchy.from_edges(edges).write(file)
    shown = run("match", *files, "--equivalent").out
    assert "Lamps  (exact: same label)" in shown
    assert "VGA to HDMI  (close: similar names)" in shown
    written = run("match", *files, "--equivalent", "-o", str(tmp_path / "m.csv")).out
    assert written.endswith("10 exact, 1 close\n")


def saws_after(path: Path, decisions: str) -> HierarchyMapping:
    path.write_text(decisions, encoding="utf-8")
    return SemanticIndex(shop("Saws")).match(shop("Saw"), equivalent=True, confirmed=path)


SSSOM_TITLES = "subject_id\tpredicate_id\tpredicate_modifier\tobject_id\n"


@pytest.mark.parametrize(
    ("decisions", "message"),
    [
        ("source,target,tier\nSaws,,rejected\n", "line 2: reject a pair with both nodes"),
        (SSSOM_TITLES + "source:Saws\tskos:exactMatch\tNo\ttarget:Saw\n", "line 2.*got 'No'"),
    ],
)
def test_match_refuses_an_unclear_rejection(tmp_path: Path, decisions: str, message: str) -> None:
    with pytest.raises(st.FormatError, match=message):
        saws_after(tmp_path / "review.txt", decisions)


def test_match_reads_a_modifier_and_a_numeric_tier_in_a_plain_table(tmp_path: Path) -> None:
    path = tmp_path / "review.csv"
    assert saws_after(path, "source,target,predicate_modifier\nSaws,Saw,Not\n")["Saws"] == []
    assert saws_after(path, "source,target,tier\nSaws,Saw,2\n").reason("Saws") == "reviewed"


@pytest.mark.parametrize("denial", ["Not\ttarget:Saw", "\tsssom:NoTermFound"])
def test_a_close_match_that_is_not_exact_survives_a_table(tmp_path: Path, denial: str) -> None:
    rows = f"source:Saws\tskos:exactMatch\t{denial}\nsource:Saws\tskos:closeMatch\t\ttarget:Saw\n"
    saws_after(tmp_path / "review.sssom.tsv", SSSOM_TITLES + rows).write(tmp_path / "out.csv")
    table = (tmp_path / "out.csv").read_text(encoding="utf-8")
    assert saws_after(tmp_path / "review.csv", table).tier("Saws") == "close"


def test_a_rejection_in_sssom_survives_a_renamed_ancestor(tmp_path: Path) -> None:
    def tools(root: str) -> Hierarchy:
        lines = f"{root} > Tools > Hand saws\n{root} > Tools > Drills\n{root} > Garden > Rakes\n"
        (tmp_path / "paths.txt").write_text(lines, encoding="utf-8")
        return Hierarchy.read(tmp_path / "paths.txt")

    path, pair = tmp_path / "review.sssom.tsv", ("Hand saws", "Hand saws")
    SemanticIndex(tools("Shop")).match(tools("Shop"), equivalent=True, rejected=[pair]).write(path)
    lines = path.read_text(encoding="utf-8").splitlines(keepends=True)
    kept = [line for line in lines if not line.startswith("source:") or "Not" in line]
    path.write_text("".join(kept), encoding="utf-8")
    with pytest.warns(RuntimeWarning, match="read by name"):
        again = SemanticIndex(tools("Store")).match(tools("Shop"), equivalent=True, confirmed=path)
    assert again["Hand saws"] == []


@pytest.mark.parametrize(("ours", "theirs"), [("Grade A*", "Grade A"), ("Blood Rh -", "Blood Rh")])
def test_a_name_without_its_sign_is_not_exact(ours: str, theirs: str) -> None:
    assert among_siblings(ours, theirs).tier(ours) == "close"


STORED = ROOT / "tests" / "compat" / "review"


@pytest.mark.usefixtures("sentence_encoder")
def test_stored_tiers_decisions_and_prompts_load() -> None:
    stored = pickle.loads((STORED / "results.pickle").read_bytes())
    assert stored["mapping"].to_columns() == stored["columns"]
    assert {"exact", "close", "rejected"} < set(stored["columns"]["tier"])
    for encoder in (stored["encoder"], SemanticIndex.load(STORED / "prompts.safetensors").encoder):
        assert (encoder.query_prompt, encoder.document_prompt) == ("find: ", "topic: ")


def test_confirmed_pairs_may_have_own_columns_named_tier_and_subject_id(tmp_path: Path) -> None:
    (tmp_path / "m.csv").write_text("source,target,tier\nRugs,Lamps,gold\n")
    with pytest.warns(RuntimeWarning, match="'gold'.*the column is ignored"):
        mapping = SemanticIndex(OURS).match(THEIRS, confirmed=tmp_path / "m.csv")
    assert mapping["Rugs"] == [("Lamps", 1)]
    frame = pd.DataFrame({"subject_id": [7], "source": ["Rugs"], "target": ["Lamps"]})
    assert SemanticIndex(OURS).match(THEIRS, confirmed=frame)["Rugs"] == [("Lamps", 1)]


@pytest.mark.parametrize(
    ("form", "subject"), [("sssom", "source:Shop/Tools/Saws"), ("sssom-names", "source:Saws")]
)
def test_sssom_identifies_a_node_by_path_or_name(tmp_path: Path, form: str, subject: str) -> None:
    (tmp_path / "shop.txt").write_text("Shop > Tools > Saws\nShop > Tools > Drills\n")
    levels, file = Hierarchy.read(tmp_path / "shop.txt"), tmp_path / "m.sssom.tsv"
    SemanticIndex(levels).match(levels, confirmed={"Saws": "Drills"}).write(file, form)
    assert subject in pd.read_csv(file, sep="\t", comment="#")["subject_id"].tolist()
    assert SemanticIndex(levels).match(levels, confirmed=file)["Saws"] == [("Drills", 1)]


def thesaurus(folder: Path, name: str, header: str, cells: str) -> Hierarchy:
    """A root, one concept with these cells, and the siblings with labels in the first column."""
    gaps = "," * header.count(",")
    rows = "".join(f"{i + 3},1,{label}{gaps}\n" for i, label in enumerate(SIBLINGS))
    (folder / name).write_text(f"id,parent,{header}\n1,,Goods{gaps}\n2,1,{cells}\n{rows}")
    return Hierarchy.read(folder / name)


@pytest.mark.parametrize(
    ("ours", "theirs", "is_exact"),
    [
        (("prefLabel@en,prefLabel@de", "Poison,Gift"), ("prefLabel@en", "Gift"), False),
        (("prefLabel@en,prefLabel@de", "Poison,Gift"), ("label", "Gift"), False),
        (("prefLabel@fr", "lait"), ("prefLabel@fi", "lait"), False),
        (("label,notation", "Knives,A1"), ("label,notation", "Lawn mowers,A1"), False),
        (("prefLabel@de", "Mais"), ("prefLabel@de", "Mai"), False),
        (("prefLabel@fr", "fils"), ("label", "fil"), False),
        (("prefLabel@fr", "mois"), ("label", "moi"), False),
        (("prefLabel@de", "Mais"), ("label", "mais"), True),
        (("label", "Cloths"), ("label", "Clothes"), False),
        (("label", "Laths"), ("label", "Lathes"), False),
        (
            ("prefLabel@en,prefLabel@de", "Poison,Gift"),
            ("prefLabel@en,altLabel@de-AT", "Toxin,Gift"),
            True,
        ),
        (("prefLabel@en,altLabel@en", "Poison,Toxin"), ("label", "toxin"), True),
        (("label", "Benches No. 5"), ("label", "bench no 5"), False),
        (("label", "Benches No. 5"), ("label", "benches no 5"), True),
    ],
)
def test_an_exact_match_needs_the_same_name_in_the_same_language(
    tmp_path: Path, ours: tuple[str, str], theirs: tuple[str, str], is_exact: bool
) -> None:
    index = SemanticIndex(thesaurus(tmp_path, "ours.csv", *ours))
    other = thesaurus(tmp_path, "theirs.csv", *theirs)
    for one in (index, pickle.loads(pickle.dumps(index))):
        assert (one.match(other, equivalent=True).tier("2") == "exact") == is_exact


def test_no_is_a_negation() -> None:
    assert among_siblings("Drinks with sugar", "Drinks with no sugar")["Drinks with sugar"] == []


def test_a_typed_label_that_is_not_followed_gets_a_warning(tmp_path: Path) -> None:
    for target in ("Rugs", ""):
        (tmp_path / "m.csv").write_text(f"source,target,target_label\nRugs,{target},Lamps\n")
        with pytest.warns(RuntimeWarning, match="line 2: the label 'Lamps' is not that of"):
            SemanticIndex(OURS).match(THEIRS, equivalent=True, confirmed=tmp_path / "m.csv")


def test_write_names_what_a_reviewer_has_added(tmp_path: Path) -> None:
    index, file = SemanticIndex(OURS), tmp_path / "m.sssom.tsv"
    index.match(THEIRS, equivalent=True).write(file)
    index.match(THEIRS, equivalent=True, confirmed=file).write(tmp_path / "unchanged.sssom.tsv")
    text = file.read_text().replace("w3id.org/sssom/license", "licence.example")
    text = text.replace("\tcomment\n", "\tcomment\tmapping_date\n")
    file.write_text(text.replace("same label", "checked\t2024-01-31"))
    mapping = index.match(THEIRS, equivalent=True, confirmed=file)
    with pytest.warns(RuntimeWarning, match="'comment', 'license', 'mapping_date'"):
        mapping.write(file)
