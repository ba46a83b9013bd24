"""The command line as scripts use it: with odd arguments, empty variables and pipes."""

import json
import os
from pathlib import Path

import pytest
from cli_walk import redirected, run
from conftest import ROOT

import spiraltorch as st

SHOP = (ROOT / "examples" / "shop.csv").read_text()


@pytest.fixture(autouse=True)
def shop(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shop.csv").write_text(SHOP)
    assert run("embed", "shop.csv").code == 0


@pytest.mark.parametrize("command", ["search", "suggest"])
def test_a_text_in_brackets_is_one_text(command):
    texts = ["[EU] chairs, tables [new]", "[phones]", "[[cameras]]", "tables"]
    Path("texts.txt").write_text("\n".join(texts))
    done = run(command, "shop.csv", *texts, "--json")
    assert [json.loads(line)["query"] for line in done.out.splitlines()] == texts
    assert done.out == run(command, "shop.csv", "--from", "texts.txt", "--json").out


@pytest.mark.skipif(os.name == "nt", reason="Windows has no /dev/stdout")
@pytest.mark.parametrize("flags", [[], ["--json"]])
@pytest.mark.parametrize(
    "words",
    [
        "convert shop.csv {} --to csv",
        "export shop.safetensors {} --for csv",
        "export shop.safetensors {} --for pgvector",
        "match shop.csv shop.csv --to csv -o {}",
    ],
)
def test_standard_output_receives_the_file_alone(words, flags):
    assert run(*words.format("file").split()).code == 0
    done = run(*words.format("/dev/stdout").split(), *flags)
    assert done.out == Path("file").read_bytes().decode()


@pytest.mark.parametrize("file", ["shop.csv", "shop.safetensors"])
def test_a_first_pair_of_ambiguous_labels_is_no_header(file):
    Path("pairs.csv").write_text("Accessories,Accessories\n11,12\n")
    done = run("distance", file, "--pairs", "pairs.csv", "--quiet")
    assert (done.code, done.out) == (1, "") and "several nodes" in done.err


def test_further_columns_of_pairs_are_reported():
    Path("pairs.csv").write_text("row,a,b\n1,13,24\n")
    done = run("distance", "shop.csv", "--pairs", "pairs.csv", "--quiet")
    assert int(done.out) == st.Hierarchy.read("shop.csv").distance("1", "13")
    assert "3 columns; only the first two" in done.err


@pytest.mark.parametrize("words", ["distance -", "common shop.safetensors --edges -"])
def test_pairs_cannot_share_standard_input(words):
    with open("shop.csv") as table, redirected(0, table):
        done = run(*words.split(), "--pairs", "-")
    assert done.code == 2 and "already in use" in done.err


def test_a_repeated_list_is_reported():
    words = ["similar", "shop.csv", "11", "--quiet", "--among", "13"]
    done = run(*words, "--among", "12")
    assert done.out.endswith("Tables (12)\n") and "--among is given 2 times" in done.err
    assert run(*words, "--among", "13", "-k", "1", "-k", "2").err == ""


@pytest.mark.parametrize(
    "words", ["eval shop.safetensors --links", "extend shop.safetensors shop.csv --out"]
)
def test_an_empty_path_is_reported(words):
    done = run(*words.split(), "", "--quiet")
    assert done.code == 0 and f"{words.split()[-1]} is empty" in done.err


@pytest.mark.parametrize(
    "words",
    [
        "embed shop.csv -o -",
        "view shop.csv -o -",
        "export shop.safetensors - --for csv",
        "convert shop.csv - --to csv",
        "match shop.csv shop.csv -o -",
    ],
)
def test_a_dash_that_names_a_file_is_reported(words):
    done = run(*words.split(), "--quiet")
    assert done.code == 0 and ("not standard output" in done.err) == Path("-").exists()


def test_another_label_for_a_known_id_is_refused():
    def add(label):
        Path("new.csv").write_text(f"id,parent_id,name\n13,11,{label}\n14,11,Benches\n")
        return run("extend", "shop.safetensors", "new.csv", "--add", "--json")

    assert "'Stools' for Office chairs (13)" in add("Stools").err
    assert json.loads(add("Office chairs").out)["added"] == ["14"]
    assert run("children", "shop.safetensors", "11").out == "Office chairs (13)\nBenches (14)\n"


@pytest.mark.parametrize(("parent", "is_refused"), [("11", False), ("1l", True)])
def test_added_rows_need_no_row_for_a_known_parent(parent, is_refused):
    rows = [f"90,{parent},Benches,Pews", "91,90,Park benches,Seats", "92,90,Piano benches,Stools"]
    Path("new.csv").write_text("\n".join(["id,parent,label,synonyms", *rows, ""]))
    done = run("extend", "shop.safetensors", "new.csv", "--add")
    assert ("'1l' of Benches (90) is unknown" in done.err) == is_refused
    assert ("Benches" in run("children", "shop.safetensors", "11").out) != is_refused


def test_a_flat_vocabulary_is_no_table():
    lines = [f'<https://example.org/{n}> a skos:Concept ; skos:prefLabel "{n}"@en .' for n in "abc"]
    prefix = "@prefix skos: <http://www.w3.org/2004/02/skos/core#> ."
    Path("flat.ttl").write_text("\n".join([prefix, *lines, ""]))
    facts = json.loads(run("info", "flat.ttl", "--json").out)
    assert facts.keys() == {"kind", "not_a_hierarchy"} and facts["kind"] == "other"


def test_semicolons_beside_decimal_commas_and_a_comma_in_a_name():
    rows = [f"{'hammer,small' if i == 7 else f'saw {i}'};Tools;{i},99" for i in range(40)]
    Path("prices.csv").write_text("\n".join(["name;group;price", *rows, ""]))
    table = st.dataset.from_table("prices.csv", "price")
    assert [column.name for column in table.columns][:2] == ["name", "group"]
