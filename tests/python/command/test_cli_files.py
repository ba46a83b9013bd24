"""No command destroys a file that it reads, and an output has the format of its extension.

The commands and their arguments come from --help, so a new one fails here until CALLS has it.
"""

import csv
import itertools
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import pytest
from cli_walk import (
    EDGES,
    QUICK,
    arguments,
    commands,
    contents,
    make_files,
    redirected,
    restore,
    run,
    table_of,
    words_of,
)

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding
from spiraltorch.search import Index

E = {"embedding": "e.safetensors"}
OUT = {"--out": "o.safetensors"}
WITH = {"--with": "names.csv"}
TREE = {"embedding": "tree.csv", **WITH}
QUERY = {**E, "name": "n5", "--edges": "tree.csv", **WITH}
INDEX = {"file": "tree.csv", "--save": "o.safetensors", **WITH}

# A valid call with every argument that names a file. Those that do not exist yet are outputs.
CALLS = {
    "embed": {"edges": "tree.csv", "--resume": "e.safetensors", **OUT, **WITH},
    "extend": {**E, "edges": "grown.csv", "--before": "before.csv", **OUT, **WITH},
    "eval": {**E, "edges": "tree.csv", "--links": "links.csv", **WITH},
    **dict.fromkeys(["nearest", "siblings", "path", "find", "similar"], TREE | {"name": "n5"}),
    **dict.fromkeys(["is-ancestor", "distance", "similarity"], TREE | {"--pairs": "links.csv"}),
    "diff": {"old": "tree.csv", "new": "grown.csv", "--view": "o.html", **WITH},
    "info": {"file": "tree.csv", **WITH},
    **dict.fromkeys(["parents", "ancestors", "children", "descendants"], QUERY),
    "common": {**E, "--pairs": "links.csv", "--edges": "tree.csv", **WITH},
    "export": {**E, "out": "o.csv"},
    "view": {
        **E, "--edges": "tree.csv", "--table": "notes.csv", "--text": "note",
        "--beside": "other.safetensors", "--out": "o.html", **WITH,
    },
    "convert": {"in": "tree.csv", "out": "o.csv", **WITH},
    "train": {
        "table": "shop.csv", "--text": "name", "--label": "type", "--hierarchy": "kinds.csv",
        "--update": "model.safetensors", "--out": "o.safetensors", "--report": "o.txt",
        "--checkpoint": "c.safetensors", "--unlabelled": "raw.txt",
    },
    "predict": {"model": "model.safetensors", "table": "shop.csv", "--out": "o.csv"},
    **dict.fromkeys(["search", "suggest"], INDEX | {"text": "node", "--from": "names.csv"}),
    "audit": INDEX | {"--view": "o.html"},
    "match": INDEX | {"other": "grown.csv", "--confirmed": "pairs.csv", "--out": "o.csv"},
    "serve": {"file": "tree.csv", "--token-file": "token.txt", "--port": "0", **WITH},
    "wordnet": {"--database": "data.noun", "--out": "o.tsv"},
    "devices": {},
    "tune": {},
    "completion": {"shell": "bash"},
}  # fmt: skip

# The inputs that a command is there to update, by its --out.
UPDATED = {"embed": "--resume", "extend": "embedding", "train": "--update"}
POSITIONAL_TEXTS = {"name", "other", "shell", "text"}
# Names of values in --help that stand for no file.
VALUES = {"N", "X", "X,Y", "TEXT", "NAME", "NAME[,NAME]", "NODE", "COLUMN", "COLUMNS", "SECONDS"}
VALUES |= {"CHAR", "CHARACTER", "CHILD,PARENT[,WEIGHT]", "[MODEL]", ""}
VALUES |= {"ADDRESS", "BYTES", "URL[,URL]", "COLUMN[,COLUMN]", "KEY[,KEY]", "TAG", "IRI"}


def file_arguments(command):
    return [
        names[-1]
        for names, value in arguments(command)
        if (names[0][0] != "-" and names[0] not in POSITIONAL_TEXTS)
        or (command, *names) == ("match", "other")
        or (value not in VALUES and "|" not in value and "{" not in value)
    ]


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    folder = make_files(tmp_path_factory.mktemp("files"))
    (folder / "raw.txt").touch()  # with texts it would need an encoder
    return folder


@pytest.fixture(autouse=True)
def in_a_copy(files, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    restore(files)


def inputs_and_outputs(command):
    names = file_arguments(command)
    assert set(names) <= set(CALLS[command]), "CALLS needs every argument that names a file"
    inputs = [name for name in names if Path(CALLS[command][name]).exists()]
    return inputs, [name for name in names if name not in inputs]


def other_names(path, suffix):
    """Links have the output's extension, so that it is not what refuses them."""
    Path("folder").mkdir()
    os.symlink(path, f"soft{suffix}")
    if Path(path).exists():
        os.link(path, f"hard{suffix}")
        yield f"hard{suffix}"
    yield from (path, f"soft{suffix}", f"folder/../{path}", str(Path(path).absolute()))


@pytest.mark.parametrize("command", commands())
def test_no_output_replaces_an_input(command, files):
    inputs, outputs = inputs_and_outputs(command)
    if not inputs + outputs:
        return
    call, before = CALLS[command], contents()
    done = run(*words_of(command, call))
    assert done.code == 0, done.err
    assert before.items() <= contents().items()
    assert set(contents()) - set(before) <= {call[name] for name in outputs}
    for output, other in itertools.product(outputs, inputs + outputs):
        if other == output or (output, other) == ("--out", UPDATED.get(command)):
            continue
        restore(files)
        for name in list(other_names(call[other], Path(call[output]).suffix)):
            before = contents()
            done = run(*words_of(command, call | {output: name}))
            assert done.code == 1 and "for two files" in done.err, (output, other, name, done.err)
            assert contents() == before


@pytest.mark.parametrize("command", UPDATED)
def test_an_update_by_a_small_input_keeps_most_of_the_file(command, files):
    inputs, _ = inputs_and_outputs(command)
    updated = Path(CALLS[command][UPDATED[command]])
    call = CALLS[command] | {"--out": updated}
    assert run(*words_of(command, call)).code == 0
    for name in set(inputs) - {UPDATED[command]}:
        restore(files)
        size, path = updated.stat().st_size, Path(call[name])
        path.write_text("".join(path.read_text().splitlines(keepends=True)[:3]))
        run(*words_of(command, call))
        assert updated.stat().st_size > 0.75 * size, name


def format_of(content):
    if content.startswith(b"\x93NUMPY"):
        return ".npy"
    if content[7:9] == b"\0{":
        return ".safetensors"
    text = content.decode()
    lines = text.splitlines()
    if text.startswith("<"):
        return ".html" if "<html" in text.lower() else ".svg" if "<svg" in text else ".xml"
    if text.startswith(("{", "[")):
        json.loads(text)
        return ".json"
    for extension, delimiter in ((".tsv", "\t"), (".csv", ",")):
        widths = {len(row) for row in csv.reader(lines, delimiter=delimiter)}
        if len(widths) == 1 and widths != {1}:
            return extension
    return ".txt"


@pytest.mark.parametrize("command", commands())
def test_an_output_has_the_format_of_its_extension_or_is_refused(command, files):
    extensions = [".csv", ".tsv", ".json", ".npy", ".html", ".svg", ".safetensors", ".png", ".gz"]
    for output, extension in itertools.product(inputs_and_outputs(command)[1], extensions):
        restore(files)
        path = Path(f"result{extension.upper()}")
        done = run(*words_of(command, CALLS[command] | {output: path}))
        if done.code != 0:
            assert path.name in done.err and not path.exists()
        elif output == "--checkpoint":  # which is removed at the end
            assert extension == ".safetensors"
        else:
            assert format_of(path.read_bytes()) == extension, output


def test_standard_input_and_the_tables_of_a_folder_are_inputs():
    before = contents()
    with open("tree.csv") as table, redirected(0, table):
        assert "for two files" in run("convert", "-", "tree.csv").err
    Path("tables").mkdir()
    Path("tables/tree.csv").write_text(table_of(EDGES))
    assert "for two files" in run("convert", "tables", "tables/tree.csv").err
    assert "for two files" in run("wordnet", "--database", ".", "--out", "index.noun").err
    for _ in range(2):  # an embedding in the folder is not read
        assert run(*words_of("embed", {"edges": "tables", "--out": "tables/e", **QUICK})).code == 0
    assert contents() == before


def points():
    e = HierarchyEmbedding.load("e.safetensors")
    return dict(zip(e.names, e.numpy().tolist(), strict=True))


@pytest.mark.parametrize("out", [[], ["--out", "./e.safetensors"]])
def test_extend_removes_most_nodes_only_with_a_flag(out):
    Path("new.csv").write_text(table_of([("new", "n5")]))
    before = contents()
    done = run("extend", "e.safetensors", "new.csv", *out)
    assert done.code == 1 and "1 of the embedding's 40 nodes" in done.err and "--add" in done.err
    assert contents() == before
    assert run("extend", "e.safetensors", "new.csv", "--out", "copy").code == 0
    assert run("extend", "e.safetensors", "new.csv", "--allow-removal", *out).code == 0
    assert set(points()) == {"new", "n5"}


@pytest.mark.parametrize("before", [[], ["--before", "tree.csv"]])
def test_extend_adds_new_rows(before):
    old = points()
    Path("new.csv").write_text(table_of([("new", "n5"), ("newer", "new")]))
    done = run("extend", "e.safetensors", "new.csv", "--add", "--json", *before)
    assert json.loads(done.out)["added"] == ["new", "newer"]
    assert old.items() < points().items()
    if before:  # the same as by the whole hierarchy
        assert run("extend", "other.safetensors", "grown.csv", "--out", "whole").code == 0
        assert list(points().values()) == HierarchyEmbedding.load("whole").numpy().tolist()


@pytest.mark.parametrize(
    "update", ["extend e.safetensors grown.csv", "embed tree.csv --resume e.safetensors"]
)
def test_an_update_keeps_the_search_index(update):
    HierarchyEmbedding.load("e.safetensors").save("e.safetensors", index=True)
    assert run(*update.split()).code == 0
    assert len(Index.load("e.safetensors")) == len(points())


def test_export_writes_ids_and_labels_as_a_table():
    call = {"edges": "tree.csv", "--out": "e.safetensors", **WITH, **QUICK}
    assert run(*words_of("embed", call)).code == 0
    e = HierarchyEmbedding.load("e.safetensors")
    for words in (["e.csv"], ["e.npy", "--for", "csv"]):
        assert run("export", "e.safetensors", *words).code == 0
        header, *rows = csv.reader(Path(words[0]).read_text().splitlines())
        assert header == ["id", "label", "x0", "x1", "x2"]
        assert [row[:2] for row in rows] == [[name, f"Node {name[1:]}"] for name in e.names]
        assert np.array_equal(np.float32([row[2:] for row in rows]), e.vectors)
    assert run("export", "e.safetensors", "e.bin").code == 0
    assert len(np.load("e.bin")) == 40
    assert run("export", "e.safetensors", "e.txt").code == 0
    assert Path("e.txt").read_text().startswith("40 3\n")
    with pytest.warns(RuntimeWarning, match="NumPy's binary format"):
        e.export_vectors("e.csv")
    assert run("export", "e.safetensors", "e.csv", "--for", "numpy").err == ""


def test_wordnet_keeps_the_index_that_it_reads():
    os.symlink("index.noun", "link.tsv")
    before = contents()
    for out in ("index.noun", "link.tsv"):
        assert run("wordnet", "--database", "data.noun", "--out", out).code == 1
    assert contents() == before


def test_wordnet_writes_the_format_of_the_extension():
    assert run("wordnet", "--database", ".", "--out", "w.dot").code == 0
    assert Path("w.dot").read_text().startswith("digraph")
    assert sorted(Hierarchy.read("w.dot").nodes) == ["dog.n.01", "thing.n.01"]


TRAIN = ["train", "shop.csv", "--text", "name", "--label", "type"]
# Root may write anything, so it gives up its rights after the imports.
AS_USER = """
import os, sys
from spiraltorch._cli import main
if os.getuid() == 0:
    os.setgid(65534)
    os.setuid(65534)
os._exit(main(sys.argv[1:]) or 0)
"""


@pytest.mark.skipif(not os.path.exists("/dev/full"), reason="needs a device that is always full")
def test_a_checkpoint_stays_until_the_classifier_is_saved():
    words = [*TRAIN, "--checkpoint", "c.safetensors", "--out"]
    assert run(*words, "/dev/full").code == 1 and Path("c.safetensors").exists()
    assert run(*words, "o.safetensors").code == 0 and not Path("c.safetensors").exists()


@pytest.mark.skipif(os.name != "posix", reason="needs users and /dev")
def test_a_user_writes_to_devices_and_to_a_writable_file_in_a_read_only_folder():
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for file, content in ("tree.csv", "child,parent\nsaw,tool\n"), ("page.html", ""):
            (folder / file).write_text(content)
            (folder / file).chmod(0o666)
        folder.chmod(0o555)
        done = {
            out: subprocess.run(
                [sys.executable, "-c", AS_USER, "view", "tree.csv", "-q", "--out", out],
                cwd=folder, capture_output=True, check=False, timeout=60,
            )
            for out in ("/dev/stdout", "/dev/null", "page.html", "new.html")
        }  # fmt: skip
        assert [one.returncode for one in done.values()] == [0, 0, 0, 1]
        for page in done["/dev/stdout"].stdout, (folder / "page.html").read_bytes():
            assert page.startswith(b"<!DOCTYPE html")


@pytest.mark.parametrize("name", ["a.png", "a.PDF", "a.html.gz"])
def test_pages_and_reports_are_not_written_under_the_name_of_a_binary_format(name):
    report = st.PathClassifier().fit_file("shop.csv", "name", "type")
    for write in Hierarchy.from_edges([("saw", "tool")]).view, report.save:
        with pytest.raises(st.InvalidArgument, match=r"expected a name such as|without \.gz"):
            write(name)
        assert not Path(name).exists()
