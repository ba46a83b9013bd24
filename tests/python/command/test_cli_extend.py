"""`extend` reads a new version of the hierarchy with the options that `embed` got."""

from pathlib import Path

import pytest
from cli_walk import redirected, run

from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy

MODEL = "e.safetensors"
STAFF = "name,manager,mentor\nAnn,,\nBob,Ann,Ann\nCy,Ann,Bob\nDi,Ann,Bob\n"
TERMS = {"1": "", "2": "is_a: A:1", "3": "is_a: A:1", "4": "is_a: A:2\nrelationship: part_of A:3"}


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("staff.csv").write_text(STAFF)


def stored_after(*words: str) -> Hierarchy:
    done = run(*words)
    assert done.code == 0, done.err
    hierarchy = HierarchyEmbedding.load(MODEL).hierarchy
    assert hierarchy is not None
    return hierarchy


def embed(path: str, *options: str) -> Hierarchy:
    return stored_after("embed", path, "-o", MODEL, *options)


def extend(path: str, *options: str) -> Hierarchy:
    return stored_after("extend", MODEL, path, *options)


def write_terms(path: str, terms: dict[str, str]) -> None:
    Path(path).write_text("".join(f"[Term]\nid: A:{i}\n{rest}\n\n" for i, rest in terms.items()))


def test_the_relations_are_reused_as_far_as_the_file_has_them() -> None:
    write_terms("a.obo", TERMS)
    embed("a.obo", "--relation", "is_a,part_of")
    Path("rows.csv").write_text("child,parent\nA:5,A:4\n")
    assert extend("rows.csv", "--add").parents("A:5") == ["A:4"]

    write_terms("fewer.obo", {**TERMS, "4": "is_a: A:2"})
    assert extend("fewer.obo").parents("A:4") == ["A:2"]
    assert sorted(extend("a.obo").parents("A:4")) == ["A:2", "A:3"]
    assert extend("a.obo", "--relation", "is_a").parents("A:4") == ["A:2"]


def test_the_latest_language_is_reused() -> None:
    Path("a.csv").write_text("id,parent,prefLabel@en,prefLabel@de\n1,,Shop,Laden\n2,1,Tea,Tee\n")
    embed("a.csv", "--language", "de")
    assert extend("a.csv").label("2") == "Tee"
    assert extend("a.csv", "--language", "en").label("2") == "Tea"
    assert extend("a.csv").label("2") == "Tea"


def test_columns_are_reused_for_the_same_titles() -> None:
    embed("staff.csv", "--columns", "name,mentor")
    Path("rows.csv").write_text("child,parent\nFlo,Di\n")
    assert extend("rows.csv", "--add").parents("Flo") == ["Di"]
    assert extend("staff.csv").parents("Cy") == ["Bob"]
    with open("staff.csv", "rb") as file, redirected(0, file):
        assert extend("-").parents("Cy") == ["Bob"]

    Path("other.csv").write_text(STAFF.replace("mentor", "friend"))
    assert "not reused" in run("extend", MODEL, "other.csv", "-o", "other.safetensors").err
    assert extend("other.csv").parents("Cy") == ["Ann"]


def test_given_columns_replace_the_whole_former_choice() -> None:
    embed("staff.csv", "--columns", "mentor,name", "--reverse")
    assert extend("staff.csv").parents("Cy") == ["Bob"]
    assert extend("staff.csv", "--columns", "name,manager").parents("Cy") == ["Ann"]


def test_no_header_is_not_reused_for_a_file_with_titles() -> None:
    Path("a.csv").write_text("home,shop\ngarden,shop\npans,home\n")
    embed("a.csv", "--no-header")
    Path("rows.csv").write_text("child,parent\nrakes,garden\n")
    nodes = extend("rows.csv", "--add").nodes
    assert sorted(nodes) == ["garden", "home", "pans", "rakes", "shop"]


@pytest.mark.parametrize("options", [[], ["--reverse"]])
def test_no_header_does_not_turn_unknown_titles_into_nodes(options: list[str]) -> None:
    def write(path: str, rows: list[tuple[str, str]]) -> None:
        Path(path).write_text("".join(",".join(r[:: -1 if options else 1]) + "\n" for r in rows))

    rows = [("home", "shop"), ("garden", "shop"), ("pans", "home"), ("rakes", "garden")]
    write("a.csv", rows)
    nodes = set(embed("a.csv", "--no-header", *options).nodes)

    # The first line may as well be an edge, so the user must say which it is.
    write("short.csv", [("unten", "oben"), *rows])
    assert "--no-header" in run("extend", MODEL, "short.csv").err
    assert len(HierarchyEmbedding.load(MODEL)) == len(nodes)

    more = [(f"Pan {i}", "pans") for i in range(40)]
    write("long.csv", [("unten", "oben"), *rows, *more])
    assert "--no-header" in run("extend", MODEL, "long.csv").err
    assert set(extend("long.csv", "--header").nodes) == nodes | {child for child, _ in more}
    assert extend("long.csv", "--no-header").parents("unten") == ["oben"]


def test_no_header_is_reused_for_a_first_line_that_resembles_titles() -> None:
    Path("a.csv").write_text("child,parent\nsibling,parent\nparent,family\n")
    embed("a.csv", "--no-header")
    assert extend("a.csv").parents("child") == ["parent"]


def test_the_options_of_such_a_file_are_reused_for_plain_rows() -> None:
    Path("a.csv").write_text("parent,child\nparent,sibling\nfamily,parent\n")
    embed("a.csv", "--no-header", "--reverse")
    Path("rows.csv").write_text("family,cousin\nfamily,aunt\n")
    assert extend("rows.csv", "--add").parents("aunt") == ["family"]


def test_the_encoding_is_reused_unless_the_file_has_become_unicode() -> None:
    rows = "child,parent\nSägen,Werkzeug\nFeilen,Werkzeug\n"
    Path("a.csv").write_text(rows, encoding="cp1252")
    embed("a.csv", "--encoding", "windows-1252")
    assert "Sägen" in extend("a.csv")
    Path("a.csv").write_text(rows, encoding="utf-8")
    assert "Sägen" in extend("a.csv")


def test_the_treatment_of_cycles_is_reused() -> None:
    Path("a.csv").write_text("child,parent\nb,a\nc,b\nb,c\nd,a\n")
    first = embed("a.csv", "--cycles", "drop")
    assert sorted(extend("a.csv").edges_by_name()) == sorted(first.edges_by_name())
