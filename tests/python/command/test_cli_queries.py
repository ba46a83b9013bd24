"""The commands that query a hierarchy, `diff`, `info`, and the default output of `embed`."""

import json
from pathlib import Path

import pytest
from cli_walk import make_files, restore, run
from conftest import ROOT

import spiraltorch as st
from spiraltorch.hierarchy import file_info

SHOP = (ROOT / "examples" / "shop.csv").read_text()


@pytest.fixture(autouse=True)
def shop(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shop.csv").write_text(SHOP)
    assert run("embed", "shop.csv", "--epochs", "1").code == 0  # too short to infer anything


@pytest.mark.parametrize("file", ["shop.csv", "shop.safetensors"])
@pytest.mark.parametrize(
    "words, lines",
    [
        (["parents", "Shop>Electronics>Cameras>Accessories"], ["Cameras (23)"]),
        (["parents", "Shop"], []),
        (["ancestors", "13"], ["Chairs (11)", "Furniture (10)", "Shop (1)"]),
        (["children", "Furniture"], ["Chairs (11)", "Tables (12)"]),
        (["descendants", "Furniture"], ["Chairs (11)", "Tables (12)", "Office chairs (13)"]),
        (["siblings", "Phones"], ["Cameras (23)"]),
        (["path", "22"], ["Shop > Electronics > Phones > Accessories"]),
        (["find", "tablez"], ["Shop > Furniture > Tables (12)"]),
        (["common", "22", "24"], ["Electronics (20)"]),
        (["is-ancestor", "Furniture", "13"], ["true"]),
        (["distance", "13", "Tables"], ["3"]),
        (["similarity", "13", "Tables", "--method", "path"], ["0.25"]),
        (["similar", "22", "--among", "leaves", "-k", "1"], ["  0.5000  Accessories (24)"]),
    ],
)
def test_queries_are_exact_for_a_hierarchy_and_its_embedding(file, words, lines):
    done = run(words[0], file, *words[1:])
    assert (done.code, done.out.splitlines()) == (0, lines), done.err
    json.loads(run(words[0], file, *words[1:], "--json").out)


def test_exact_results_have_the_keys_of_predictions():
    words = ("ancestors", "shop.safetensors", "Chairs", "--json")
    exact, inferred = (json.loads(run(*words, *more).out) for more in ([], ["--infer"]))
    assert exact.keys() - inferred.keys() == {"exact"} and inferred.keys() <= exact.keys()
    distance = st.HierarchyEmbedding.load("shop.safetensors").distance(11, 10)
    first = {"name": "10", "distance": distance, "label": "Furniture", "path": "Shop > Furniture"}
    assert exact["guessed"][0] == first


def test_an_embedding_without_its_hierarchy_infers():
    run("embed", "shop.csv", "--no-hierarchy")
    assert "inferred" in run("ancestors", "shop.safetensors", "Chairs").out
    assert "contains no hierarchy" in run("similar", "shop.safetensors", "Chairs").err


def test_the_nearest_in_a_hierarchy_are_those_with_the_fewest_edges():
    found = json.loads(run("nearest", "shop.csv", "Tables", "-k", "3", "--json").out)
    assert {n["label"]: n["distance"] for n in found} == {"Furniture": 1, "Shop": 2, "Chairs": 2}


def test_pairs_come_from_a_table():
    Path("pairs.csv").write_text("a,b\nChairs,Tables\n22,Shop > Electronics\n")
    assert run("distance", "shop.csv", "--pairs", "pairs.csv").out == "2\n2\n"
    assert (
        run("common", "shop.csv", "--pairs", "pairs.csv").out
        == "Furniture (10)\nElectronics (20)\n"
    )
    assert "skipped the header 'a', 'b'" in run("distance", "shop.csv", "--pairs", "pairs.csv").err
    for words in (["Chairs"], ["Chairs", "--pairs", "pairs.csv"]):
        assert run("distance", "shop.csv", *words).code == 2


def test_diff_prints_what_python_gives_and_serves_ci():
    Path("new.csv").write_text(SHOP.replace("11,10,", "11,20,").replace("12,10,Tables\n", ""))
    diff = st.Hierarchy.read("shop.csv").diff("new.csv")
    assert (diff.moved, diff.removed) == (["11"], ["12"])
    for old in ("shop.csv", "shop.safetensors"):
        assert run("diff", old, "new.csv")[:2] == (0, str(diff))
        assert run("diff", old, "new.csv", "--csv", "--exit-code")[:2] == (1, diff.to_csv())
        assert json.loads(run("diff", old, "new.csv", "--json").out) == diff.to_dict()
        assert run("diff", old, "shop.csv", "--exit-code")[:2] == (0, "")
    run("diff", "shop.csv", "new.csv", "--view", "changes.html")
    page = Path("changes.html").read_text()
    assert "moved: from Furniture (10) to Electronics (20)" in page and '"Tables"' in page


def test_info_lists_the_problems_of_a_hierarchy():
    Path("bad.csv").write_text(SHOP + "13,10,Office chairs\n")
    assert "redundant_edge: Office chairs (13) -> Furniture (10)" in run("info", "bad.csv").out
    facts = json.loads(run("info", "bad.csv", "--json").out)
    assert facts == file_info("bad.csv") and (facts["nodes"], facts["leaves"]) == (10, 4)
    assert run("info", "absent.csv").code == 1


def test_info_recognises_every_written_format(tmp_path_factory):
    restore(make_files(tmp_path_factory.mktemp("files")))
    embedding = st.HierarchyEmbedding.load("e.safetensors")
    st.search.Index(embedding).save("index.safetensors")
    embedding.view("e.html")
    embedding.export_csv("plain.csv")
    kinds = {"e.safetensors": "embedding", "model.safetensors": "text classifier"}
    kinds |= {"index.safetensors": "search index", "e.html": "interactive view"}
    kinds |= {"v.npy": "NumPy array", "plain.csv": "table"}
    kinds |= {f"v.{end}": "vectors" for end in ("csv", "tsv", "txt", "json", "jsonl")}
    for name, kind in kinds.items():
        if name.startswith("v."):
            run("export", "e.safetensors", name)
        assert file_info(name)["kind"] == kind, name
        assert run("info", name).out.split("\n")[0].endswith(kind)
    assert file_info("v.csv")["rows"] == file_info("e.safetensors")["nodes"] == 40


@pytest.mark.parametrize(
    "name, content",
    [
        ("tags.csv", "child,parent\n<svg>,tags\n<!DOCTYPE html>,tags\n"),
        ("terms.csv", "id,name,parent\n1,f,\n2,x0,1\n3,x1,1\n"),
        ("maths.json", '{"algebra":{"vector":[],"matrix":[]}}'),
    ],
)
def test_info_does_not_take_a_label_for_the_mark_of_a_format(name, content):
    Path(name).write_text(content)
    assert (file_info(name)["kind"], file_info(name)["nodes"]) == ("hierarchy", 3)


def test_the_default_output_of_embed_replaces_only_an_embedding():
    assert run("embed", "shop.csv").code == 0
    Path("shop.safetensors").write_text("mine")
    assert "give --out" in run("embed", "shop.csv").err
    assert Path("shop.safetensors").read_text() == "mine"
