"""An option either changes the result, is refused, or gets a warning.

Options come from signatures and from --help, so a new one fails here until it has a value below.
"""

import itertools
import json
import re
import warnings

import pytest
from cli_walk import EDGES, QUICK, arguments, commands, contents, make_files, restore, run, words_of
from conftest import skip_without

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

# With several parents, so that no option is idle for the sake of the data.
GRAPH = Hierarchy.from_edges([*EDGES, ("n20", "n2"), ("n30", "n4")])

# For each option a value that none of the modes has.
OTHER = {
    "dim": 4, "manifold": "lorentz", "curvature": -0.5, "epochs": 5, "batch": 7, "lr": 0.011,
    "negatives": 9, "burn_in": 3, "burn_in_factor": 0.3, "sampling_power": 0.75, "init": "uniform",
    "init_radius": 0.33, "init_scale": 0.1, "seed": 5, "dtype": "float64", "grouped": False,
    "closure": False, "mode": "batch", "objective": "focused", "loss_power": 1.7,
    "local_negatives": 3, "local_from": 0.5, "goal": "parent", "method": "construct",
}  # fmt: skip
# These say where the same result is computed.
PLACEMENT = {"threads", "device"}

MODES = [
    *({"mode": mode} for mode in ("tiles", "pools", "batch")),
    *({"goal": goal} for goal in ("ancestors", "parent", "links", "distances")),
    {"mode": "pools", "init": "uniform"},
    {"mode": "pools", "burn_in": 0},
    {"mode": "batch", "burn_in": 0},
    {"mode": "pools", "objective": "focused"},
    {"mode": "pools", "local_from": 1.0},
    {"mode": "pools", "manifold": "euclidean"},
    {"mode": "pools", "grouped": False},
    {"method": "construct"},
]


def with_warnings(call):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        return call(), " ".join(str(one.message) for one in caught)


def trained(options):
    embedding = HierarchyEmbedding(**{"dim": 5, "epochs": 4, "threads": 1} | options)
    embedding.fit(GRAPH)
    return embedding.numpy().tobytes()


@pytest.mark.parametrize("mode", MODES, ids=str)
def test_options_of_an_embedding(mode):
    assert set(HierarchyEmbedding().options) == set(OTHER) | PLACEMENT
    base = mode if mode.get("goal") == "distances" else {"burn_in": 1} | mode
    usual, _ = with_warnings(lambda: trained(base))
    for name, value in OTHER.items():
        if name in mode or (name == "objective" and mode.get("goal") in ("parent", "links")):
            continue  # which have that objective
        try:
            points, warned = with_warnings(lambda: trained(base | {name: value}))  # noqa: B023
        except st.Error:
            continue
        is_named = re.search(rf"\b{name}\b[\w, ]* ignored", warned) is not None
        if is_named and base.get("goal") == "ancestors":
            continue  # to set it may make the mode "auto" another one
        assert is_named == (points == usual), (name, warned)


def test_a_device_that_distances_cannot_use():
    with pytest.warns(RuntimeWarning, match="device is ignored with the goal 'distances'"):
        trained({"goal": "distances", "device": "wgpu"})


@pytest.mark.parametrize(
    "options",
    [
        {"device": "wgpu", "objective": "focused"},
        {"device": "wgpu", "dtype": "float64"},
        {"device": "wgpu", "manifold": "euclidean"},
        {"device": "wgpu", "goal": "parent"},
        {"device": "wgpu", "mode": "pools"},
        {"device": "cuda", "mode": "tiles"},
        {"device": "wgpu", "goal": "distances"},
    ],
    ids=str,
)
def test_an_option_that_a_device_lacks_runs_on_the_cpu_unless_strict(options):
    with pytest.warns(RuntimeWarning, match="CPU") as caught:
        points = trained(options)
    assert len(caught) == 1 and points == trained(options | {"device": "cpu"})
    st.set_strict(True)
    try:
        with pytest.raises(st.Unsupported):
            trained(options)
    finally:
        st.set_strict(False)


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    folder = make_files(tmp_path_factory.mktemp("files"))
    tree = Hierarchy.read(folder / "tree.csv")
    for extension in ("json", "dot", "graphml"):
        tree.write(folder / f"tree.{extension}")
    (folder / "tree.nwk").write_text("((n4:2,n5:3)n1:4,n2:1)n0;")
    return folder


@pytest.fixture
def in_a_copy(files, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    restore(files)


@pytest.mark.usefixtures("in_a_copy")
@pytest.mark.parametrize("has_columns", [False, True])
@pytest.mark.parametrize("kind", ["hierarchy", "embedding"])
def test_options_of_the_view(kind, has_columns):
    shown = GRAPH if kind == "hierarchy" else HierarchyEmbedding.load("e.safetensors")
    values = dict.fromkeys(["link", "image", "text", "colour", "color"], "note")
    values |= {"size": "size", "marks": {"n5": "new"}, "language": "fr"}
    values |= {"title": "Tree", "table": "notes.csv", "hierarchy": GRAPH, "beside": shown}
    signature = shown.view_html.__doc__.splitlines()[0]
    names = re.findall(r"(\w+): ", signature)
    assert {"title", "table"} < set(names) and all(f"{n}: " in shown.view.__doc__ for n in names)
    base = {"table": "notes.csv", "text": "size"} if has_columns else {}
    for name in set(names) - set(base):
        try:
            page, warned = with_warnings(lambda: shown.view_html(**base, **{name: values[name]}))  # noqa: B023
        except st.Error:
            continue
        assert (f"{name} is ignored" in warned) == (page == shown.view_html(**base)), name


E = {"embedding": "e.safetensors"}
EMBED = {"edges": "tree.csv", "--out": "o", **QUICK}
TRAIN = {"table": "shop.csv", "--text": "name", "--label": "group,type", "--out": "o"}
TREE = {"embedding": "tree.csv"}
QUERIES = [{**E, "name": "n5"}, {**E, "name": "n5", "--edges": "tree.csv"}]
MATCH = {"file": "tree.csv", "other": "grown.csv"}

# Valid calls, one for each mode of a command.
CALLS = {
    "embed": [
        EMBED,
        {"edges": "tree.csv", "--out": "o", "--method": "construct"},
        EMBED | {"--goal": "distances", "--burn-in": "0"},
        EMBED | {"--goal": "links"},
        {"edges": "tree.csv", "--resume": "e.safetensors"},
    ],
    "extend": [{**E, "edges": "grown.csv"}, {**E, "edges": "grown.csv", "--add": None}],
    "eval": [
        {**E, "edges": "tree.csv"} | mode
        for mode in ({}, {"--distances": None}, {"--links": "links.csv"})
    ] + [{"embedding": "model.safetensors", "edges": "shop.csv"}],
    "nearest": QUERIES[:1],
    **dict.fromkeys(["parents", "ancestors", "children", "descendants"], QUERIES),
    **dict.fromkeys(["siblings", "path", "similar"], [QUERIES[0], TREE | {"name": "n5"}]),
    **dict.fromkeys(["distance", "similarity"], [QUERIES[0] | {"other": "n9"}]),
    "is-ancestor": [E | {"--pairs": "links.csv", "--json": None}],
    "find": [TREE | {"name": "n1"}],
    "diff": [{"old": "tree.csv", "new": "grown.csv"}],
    "info": [{"file": "tree.csv"}, {"file": "e.safetensors"}],
    "common": [query | {"other": "n6"} for query in QUERIES],
    "export": [{**E, "out": f"o.{extension}"} for extension in ("npy", "csv", "txt", "jsonl")],
    "view": [{"embedding": "tree.csv"}, E, E | {"--edges": "tree.csv"}],
    "convert": [
        *({"in": f"tree.{x}", "out": "o.csv"} for x in ("csv", "json", "dot", "graphml", "nwk")),
        *({"in": "tree.csv", "out": f"o.{x}"} for x in ("json", "ttl")),
    ],
    "train": [
        TRAIN,
        TRAIN | {"--label": "type", "--hierarchy": "kinds.csv", "--update": "model.safetensors"},
        TRAIN | {"--features": "price"},
    ],
    "predict": [
        {"model": "model.safetensors", "table": "shop.csv", "--out": "o.csv"},
        {"model": "model.safetensors", "table": "saw tea"},
    ],
    **dict.fromkeys(["search", "suggest"], [{"file": "tree.csv", "text": "n1"}]),
    "audit": [{"file": "tree.csv"}, {"file": "e.safetensors"}],
    "match": [MATCH, MATCH | {"--out": "o.csv", "--confirmed": "pairs.csv"}],
    "serve": [{"file": name, "--port": "0"} for name in ("tree.csv", "e.safetensors")],
    "wordnet": [{"--database": ".", "--out": "o.tsv"}],
    "devices": [{}],
    "completion": [{"shell": "bash"}],
    "tune": [],  # it has one mode, and its results are measured times
}  # fmt: skip

# Values that would change the result of those calls; by (command, option) where they differ.
VALUES = {f"--{name.replace('_', '-')}": str(value) for name, value in OTHER.items()} | {
    "--out": "elsewhere", "--resume": "other.safetensors", "--columns": "1,0", "--delimiter": ";",
    "--encoding": "utf-16", "--relation": "part_of", "--format": "obo", "--with": "names.csv",
    "--layout": "levels", "--level-labels": "absent", "--id-column": "absent", "--children": "a",
    "--label-column": "absent", "--definition-column": "absent", "--language": "de",
    "--quotechar": "n", "--to-layout": "paths", "--to-language": "de", "--base-iri": "urn:x:",
    "--iris": "names", "--parent-columns": "absent",
    "--part": "sheet", "--refine": "all", "--links": "links.csv", "--sample": "3", "-k": "2",
    "--edges": "tree.csv", "--for": "pgvector", "--title": "Tree", "--color": "parent",
    "--size": "parent", "--text": "parent", "--link": "parent", "--image": "parent",
    "--table": "notes.csv", "--beside": "other.safetensors", "--to": "dot", "--label": "group",
    "--features": "count", "--weight": "count", "--hierarchy": "kinds.csv", "--report": "r.txt",
    "--update": "model.safetensors", "--separator": "a", "--column-weights": "3",
    "--feature-weight": "3", "--hold": "0.3", "--dropout": "0.1", "--soft": "0.3",
    "--head": "tree", "--ngrams": "20", "--threshold": "1", "--top": "2", "--why": "1",
    "--subtree": "dog.n.01", "--checkpoint-seconds": "5", "--space": "_", "--suspects": "-1",
    "--before": "links.csv", "--database": "absent",
    "--pairs": "links.csv", "--among": "leaves", "--view": "o.html",
    "--save": "i.safetensors", "--from": "names.csv", "--confirmed": "pairs.csv",
    "--encoder": "./absent", "--unlabelled": "index.noun", "--label-separator": ",",
    "--host": "", "--token-file": "token.txt", "--max-body": "5", "--max-batch": "1",
    "--allow-origin": "https://a.example", "--allow-host": "a.example",
    "--definition": "n7 n8",
    ("match", "--to"): "sssom",
    ("similar", "--method"): "path", ("similarity", "--method"): "path",
    ("embed", "--objective"): "papers", ("train", "--dim"): "32",
}  # fmt: skip

# Options that do their job without changing the result of these calls.
SILENT = {
    "--threads": "results are the same for any number",
    "--device": "results are the same on any",
    "--checkpoint-every": "the last checkpoint is the result",
    "--checkpoint": "it is removed at the end",
    "--add": "the new hierarchy has all former nodes",
    "--no-inner-nodes": "it is the default with a table",
    "--separator": "the classifier stores it to join the paths that it predicts",
    "--keep-off-topic": "the classifier stores it for its predictions",
    "--no-label": "the tables have no labels",
    "--synonyms": "no id has two labels",
    "--iris": "the tables have no paths",
    "--no-guard-formulas": "the tables have no formulas",
    "--cycles": "the hierarchies have no cycle",
    "--quiet": "it hides progress and notes, not results",
    "--access-log": "it adds to the log, not to results",
    "--max-connections": "the one client is within any limit",
    "--timeout": "the client is quick",
    "--reload-interval": "no file changes",
}


def is_silent(call, name):
    """The same for options that act in some modes, but not on these data."""
    out = call.get("out", call.get("--out", ""))
    return name in SILENT or {
        "--space": out.endswith(".txt"),
        "--infer": "--edges" in call,  # which implies it
        "--allow-removal": "--add" not in call,
        "--objective": "--goal" not in call and "--resume" not in call,
    }.get(name, False)


def outcome(command, call, files):
    """What a call prints and writes, without the options that a file only records."""
    restore(files)
    done = run(*words_of(command, call))
    written = {}
    for name, content in contents().items():
        if content[7:9] == b"\0{":
            end = 8 + int.from_bytes(content[:8], "little")
            labels = json.loads(content[8:end])["__metadata__"].get("labels")
            content = labels, content[end:]  # noqa: PLW2901
        written[name] = content
    read = re.findall(r".* nodes, .* edges?, .*", done.err)
    return (done.code, done.out, read, written), done.err


@pytest.mark.usefixtures("in_a_copy")
@pytest.mark.parametrize("command", commands())
def test_options_of_a_command(command, files):
    if command == "serve":
        skip_without("server")
    options = [one for one in arguments(command) if one.names[0].startswith("-")]
    usual = [outcome(command, call, files) for call in CALLS[command]]
    assert all(result[0] == 0 and "ignored" not in said for result, said in usual), usual
    idle = []
    for (call, (result, _)), (names, value) in itertools.product(
        zip(CALLS[command], usual, strict=True), options
    ):
        name = names[-1]  # of a pair of flags the one that is not the default
        if name in call or is_silent(call, name):
            continue
        given = VALUES.get((command, name), VALUES[name]) if value else None
        other, said = outcome(command, call | {name: given}, files)
        if other == result and not re.search("ignored|has no effect", said):
            idle.append(f"{name} in {words_of(command, call)}")
    assert not idle, "\n".join(idle)
