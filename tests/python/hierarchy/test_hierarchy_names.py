"""How texts name nodes: one set of rules for queries, labels, the server, `extend` and mappings."""

import csv
import json
import pickle
import random

import pytest
from conftest import ROOT
from serve_client import get, post

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import SemanticIndex
from spiraltorch.serve import Server

SIZES = "id,parent_id,name\n1,,Shop\n2,1,Shoe sizes\n3,2,4\n4,2,5\n5,2,6\n6,2,7\n"
LEVELS = (
    "level1,level2,level3\n"
    "Accessories,Belts,\nPhones,Accessories,Cases\nCameras,Accessories,Cases\nCameras,Lenses,\n"
)
ORGANS = (
    "format-version: 1.2\n\n[Term]\nid: X:1\nname: organ\n\n"
    '[Term]\nid: X:2\nname: heart\nsynonym: "cor" EXACT []\nis_a: X:1\n\n'
    "[Term]\nid: X:3\nname: lung\nis_a: X:1\n"
)


@pytest.fixture
def read(tmp_path):
    def hierarchy(text, name="tree.csv"):
        (tmp_path / name).write_text(text, encoding="utf-8")
        return Hierarchy.read(tmp_path / name)

    return hierarchy


def fitted(labels, hierarchy, **options):
    """Text i is learnt as label i."""
    classifier = PathClassifier(**options)
    classifier.fit(texts_for(labels) * 3, list(labels) * 3, hierarchy=hierarchy)
    return classifier


def texts_for(labels):
    return ["".join(random.Random(i).choices("bcdfghjklmnpqvwxz", k=9)) for i in range(len(labels))]


def learnt(classifier, labels):
    return [classifier.predict(text).path[-1] for text in texts_for(labels)]


def exact_candidates(server, cell):
    queries = json.dumps({"q": {"query": cell, "limit": 100}})
    return get(server, "/reconcile", queries=queries).json["q"]["result"]


def test_resolve_lists_every_match_and_an_id_takes_precedence(read):
    sizes = read(SIZES)
    assert sizes.resolve(5) == [("5", "id"), ("4", "label")]
    assert sizes.resolve("Shop > Shoe sizes > 5") == [("4", "path")]
    assert sizes.resolve("1>2>5") == sizes.resolve("2 > 5") == [("5", "path")]
    assert sizes.resolve("Shop > 5") == sizes.resolve("Shop >") == sizes.resolve("") == []
    assert sizes.label("5") == "6"
    with pytest.raises(st.OutOfRange, match=r"several nodes.*'4'.*'5'"):
        sizes.index("Shop > 2 > 5")
    assert read(ORGANS, "organs.obo").resolve("cor") == [("X:2", "synonym")]


def test_a_path_from_a_root_takes_precedence(read):
    shop = read(LEVELS + "Accessories,Cases,\n")
    assert shop.path("Accessories > Cases")[0] == "Accessories"
    assert len(read(LEVELS).resolve("Accessories > Cases")) == 2


def test_paths_tell_siblings_with_one_label_apart(read):
    h = read("id,parent_id,name\n1,,Shop\n2,1,Other\n3,1,Other\n4,3,Pins\n")
    assert [h.path_text(node) for node in "234"] == ["Shop > 2", "Shop > 3", "Shop > 3 > Pins"]


@pytest.mark.parametrize(
    "label", ["Shop > Food > Other", "Shop/Food/Other", ("Shop", "Food", "Other"), "Mall > Other"]
)
def test_every_step_of_a_label_must_hold(label):
    shop = Hierarchy.from_edges(
        [("Tools", "Shop"), ("Food", "Shop"), ("Other", "Tools"), ("Tea", "Food")]
    )
    with pytest.raises(st.InvalidArgument, match="expected a node of the hierarchy"):
        fitted([label, label], shop)


def test_the_rows_of_a_table_of_levels_are_labels_of_its_hierarchy(read):
    rows = [("A", "X", "X"), ("A", "Y\u00a0", "P"), ("A", "Y", "R"), ("B", "Z", "Z")]
    h = read("level1,level2,level3\n" + "".join(",".join(row) + "\n" for row in rows))
    assert learnt(fitted(rows, h), rows) == ["X", "P", "R", "Z"]
    with pytest.raises(st.InvalidArgument, match="expected a node"):
        fitted([("B", "X", "X"), *rows], h)


def test_labels_that_may_mix_ids_and_labels_warn(read):
    with pytest.warns(RuntimeWarning, match="'6' is read as an id.*'7' is read as a label"):
        fitted(["6", "7"], read(SIZES))


def test_a_model_accepts_the_labels_that_it_was_trained_with(read):
    dag = Hierarchy.from_edges([("a", "r"), ("b", "r"), ("x", "a"), ("x", "b"), ("y", "a")])
    for hierarchy, labels in (
        (read(ORGANS, "organs.obo"), ["cor", "lung"]),
        (read(LEVELS), ["Phones > Accessories > Cases", "Cameras/Accessories/Cases"]),
        (dag, ["r > b > x", "y"]),
    ):
        classifier = pickle.loads(pickle.dumps(fitted(labels, hierarchy)))
        assert classifier.evaluate(texts_for(labels), labels).accuracy == 1
        classes = classifier.classes
        classifier.fit(texts_for(labels), labels, update=True)
        assert classifier.classes == classes


def test_a_model_without_its_hierarchy_finds_derived_names_by_their_paths():
    """The file is `fitted(labels, LEVELS, dim=32)` of version 0.2.0."""
    classifier = PathClassifier.load(ROOT / "tests/compat/classify/derived-names.safetensors")
    labels = ["Phones > Accessories > Cases", "Cameras > Accessories > Cases", "Belts", "Lenses"]
    assert classifier.evaluate(texts_for(labels), labels).accuracy == 1
    with pytest.raises(st.InvalidArgument, match="expected a node"):
        classifier.evaluate(["a"], ["Phones > Lenses"])


def test_an_inner_node_is_a_class_only_by_its_examples():
    dag = Hierarchy.from_edges([("a", "r"), ("b", "r"), ("x", "a"), ("x", "b"), ("y", "a")])
    for labels in ("xy", "xyb"):
        classifier = pickle.loads(pickle.dumps(fitted(labels, dag)))
        assert {path[-1] for path in classifier.classes} == set(labels)


def iris(read, base):
    root = "https://example.org/Thing"
    rows = f"{root},Thing,\n{base}/Book,Book,{root}\nhttps://example.org/Movie,Movie,{root}\n"
    return read("id,label,parent\n" + rows)


def test_ids_that_end_in_their_labels_are_ids(read, tmp_path):
    old, new = iris(read, "https://example.org"), iris(read, "https://example.org/v2")

    def stored(h):
        h.embed(dim=2).save(tmp_path / "e.safetensors")
        return HierarchyEmbedding.load(tmp_path / "e.safetensors").hierarchy

    def copied(h):
        return pickle.loads(pickle.dumps(h))

    for same in (lambda h: h, stored, copied, lambda h: h.subtree("Thing")):
        diff = same(old).diff(same(new))
        assert (diff.added, diff.removed) == (
            ["https://example.org/v2/Book"],
            ["https://example.org/Book"],
        )
    assert fitted(["Book", "Movie"], old).predict(texts_for("a")[0]).labels == ("Thing", "Book")


def test_derived_names_are_no_ids_in_a_converted_file(read, tmp_path):
    def converted(text):
        read(text).write(tmp_path / "copy.csv")
        return Hierarchy.read(tmp_path / "copy.csv")

    diff = converted(LEVELS).diff(converted(LEVELS + "Phones,Lenses,\n"))
    assert (len(diff), diff.added) == (1, ["Phones/Lenses"])


def test_new_edges_find_known_namesakes_by_their_parents(read):
    embedding = read(LEVELS).embed(dim=3)
    edges = [("Accessories", "Phones"), ("Cases", "Accessories"), ("Sleeves", "Cases")]
    assert embedding.extend(Hierarchy.from_edges(edges), add=True).added == ["Sleeves"]
    assert embedding.hierarchy.path_text("Sleeves") == "Phones > Accessories > Cases > Sleeves"
    with pytest.raises(st.OutOfRange, match="several nodes"):
        embedding.extend(Hierarchy.from_edges([("Bags", "Accessories > Cases")]), add=True)


def test_new_edges_may_name_a_known_path_by_its_labels(read):
    embedding = read(ORGANS, "organs.obo").embed(dim=3)
    edges = Hierarchy.from_edges([("valve", "heart"), ("heart", "organ")])
    assert embedding.extend(edges, add=True).added == ["valve"]
    assert embedding.hierarchy.path("valve") == ["X:1", "X:2", "valve"]
    sizes = read(SIZES).embed(dim=3)  # among ids, 7 is new although it is a label
    assert sizes.extend(Hierarchy.from_edges([("7", "2")]), add=True).added == ["7"]


def test_reconciliation_tells_namesakes_apart_and_matches_none(read, tmp_path):
    twins = "id,parent_id,name\n1,,Shop\n2,1,Other\n3,1,Other\n"
    for table, cell, names in (
        (LEVELS, "Accessories", [f"Accessories ({x})" for x in ("top level", "Phones", "Cameras")]),
        (LEVELS, "Cases", [f"Cases ({x} > Accessories)" for x in ("Phones", "Cameras")]),
        (twins, "Other", ["Other (Shop, 2)", "Other (Shop, 3)"]),
        (SIZES, "5", ["6", "5"]),
    ):
        read(table)
        with Server(tmp_path / "tree.csv", port=0) as server:
            found = exact_candidates(server, cell)
        assert [(one["name"], one["score"]) for one in found[: len(names)]] == [
            (name, 100) for name in names
        ]
        assert not any(one["match"] for one in found)


HOSTILE = [
    *"12345", "a", "b", "a/b", "b/a", "a > b", "b>a", "1 > 2", ">5", "<b>", "a:b", "X:1", "Other",
    "a/Other", "a'", "a (3)", "http://x.org/a", "http://x.org/a/b", "http://x.org/#1", "é", "=1",
]  # fmt: skip


def hostile_dag(seed, path):
    """Ids, labels and synonyms come from one small pool. The file is an OBO graph."""
    rng = random.Random(seed)
    ids = rng.sample(HOSTILE, rng.randint(3, 12))
    pool = [*ids, *rng.sample(HOSTILE, 4)]
    labels = {node: rng.choice(pool) for node in ids} | {ids[0]: "Shop"}
    synonyms = {node: rng.sample(pool, rng.choice([0, 0, 1])) for node in ids}
    parents = {
        node: rng.sample(ids[:i], min(i, rng.choice([0, 1, 1, 1, 2]) if i > 1 else 1))
        for i, node in enumerate(ids)
    }
    nodes = [
        {"id": n, "lbl": labels[n], "meta": {"synonyms": [{"val": s} for s in synonyms[n]]}}
        for n in ids
    ]
    edges = [{"sub": n, "pred": "is_a", "obj": p} for n in ids for p in parents[n]]
    path.write_text(json.dumps({"graphs": [{"nodes": nodes, "edges": edges}]}))
    return labels, synonyms, parents


def ends_of_paths(text, names, parents, above=None):
    """By brute force, the ends of all walks downwards whose names spell the text."""
    parts, out = text.split(">"), set()
    for i in range(1, len(parts) + 1):
        step = ">".join(parts[:i]).strip()
        for node in names:
            if step not in names[node] or (above is not None and above not in parents[node]):
                continue
            rest = ">".join(parts[i:])
            out |= ends_of_paths(rest, names, parents, node) if parts[i:] else {node}
    return out


def outcome(call):
    """The node, or None for a refusal."""
    try:
        return call()
    except (st.InvalidArgument, st.OutOfRange):
        return None


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize("seed", range(12))
def test_all_entry_points_agree_on_hostile_names(seed, tmp_path):
    labels, synonyms, parents = hostile_dag(seed, tmp_path / "dag.json")
    h, rng = Hierarchy.read(tmp_path / "dag.json"), random.Random(seed)
    assert {node: set(h.parents(node)) for node in h.nodes} == {
        node: set(above) for node, above in parents.items()
    }
    # A label that repeats its parent's, "a > b" below "a", is also shortened to "b".
    short = {
        n: [
            labels[n].split(">", 1)[1].strip()
            for p in parents[n]
            if labels[n].split(">")[0].strip() == labels[p] != labels[n]
        ]
        for n in labels
    }
    names = {node: {node, labels[node], *synonyms[node], *short[node]} for node in labels}
    texts = [*HOSTILE, "Shop", *map(h.path_text, h.nodes)]
    for node in h.nodes:
        steps = [rng.choice(sorted(names[step])) for step in h.path(node)]
        texts += [" > ".join(steps[-2:]), " > ".join(steps), f"{rng.choice(HOSTILE)} > {node}"]
    embedding, index = h.embed(dim=3), SemanticIndex(h)
    with Server(tmp_path / "dag.json", port=0) as server:
        for text in dict.fromkeys(texts):
            matches = [node for node, _ in h.resolve(text)]
            possible = ends_of_paths(text, names, parents)
            assert {n for n in names if text in names[n]} <= set(matches) <= possible, text
            assert bool(matches) == bool(possible), text
            # A label wins over synonyms.
            is_label = text not in labels and any(text in (labels[n], *short[n]) for n in labels)
            best = [n for n, kind in h.resolve(text) if kind != "synonym" or not is_label]
            meant = text if text in labels else best[0] if len(best) == 1 else None
            assert (text in h) == (text in embedding) == (meant is not None), text
            assert outcome(lambda t=text: h.nodes[h.index(t)]) == meant
            assert outcome(lambda t=text: embedding.names[embedding.index(t)]) == meant
            assert get(server, "/node", node=text).json.get("name") == meant
            found = exact_candidates(server, text)
            assert [one["id"] for one in found[: len(matches)]] == matches
            assert len({one["name"] for one in found}) == len(found)
            if not matches:
                continue
            assert [one["id"] for one in found if one["match"]] == best[: len(best) == 1]
            pair = {h.nodes[0]: text}
            assert (
                outcome(lambda p=pair: index.match(index, confirmed=p)[h.nodes[0]][0][0]) == meant
            )
            assert (
                outcome(lambda t=text: learnt(fitted([t], h, dim=32, epochs=30), [t])[0]) == meant
            )
            grown = pickle.loads(pickle.dumps(embedding))
            outcome(lambda t=text, e=grown: e.extend(Hierarchy.from_edges([("new", t)]), add=True))
            assert outcome(lambda e=grown: e.hierarchy.parents("new")[0]) == meant


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize("seed", range(12))
def test_every_output_reads_back_with_hostile_names(seed, tmp_path):
    hostile_dag(seed, tmp_path / "dag.json")
    h = Hierarchy.read(tmp_path / "dag.json")
    nodes, texts = list(h.nodes), texts_for(h.nodes)
    assert [h.index(h.path_text(node)) for node in nodes] == list(range(len(nodes)))
    assert not h.diff(pickle.loads(pickle.dumps(h)))
    for change in Hierarchy.from_edges([("p", "q")]).diff(h).to_dict()["added"]:
        assert nodes[h.index(change["path"])] == change["name"]

    separator = [" > ", "/", ":"][seed % 3]
    classifier = fitted(nodes, h, separator=separator, epochs=30)
    assert learnt(classifier, nodes) == nodes
    (tmp_path / "in.csv").write_text("\n".join(["text", *texts]))
    classifier.label_file(
        tmp_path / "in.csv", tmp_path / "out.csv", text="text", guard_formulas=False
    )
    rows = list(csv.DictReader((tmp_path / "out.csv").read_text("utf-8").splitlines()))
    for column in ("path", "path_labels"):
        assert classifier.evaluate(texts, [row[column] for row in rows]).accuracy == 1
    assert classifier.evaluate(texts, [classifier.predict(t).path for t in texts]).accuracy == 1

    classifier.save(tmp_path / "m.safetensors")
    with Server(tmp_path / "dag.json", tmp_path / "m.safetensors", port=0) as server:
        results = post(server, "/classify/batch", texts=texts).json["results"]
        assert [result["predictions"][0]["node"] for result in results] == nodes
        paths = [get(server, "/node", node=node).json["path"] for node in nodes]
        assert [get(server, "/node", node=path).json["name"] for path in paths] == nodes

    index, pairs = SemanticIndex(h), dict(zip(nodes, reversed(nodes), strict=True))
    for name in ("m.csv", "m.sssom.tsv"):
        index.match(index, k=2, confirmed=pairs).write(tmp_path / name)
        again = index.match(index, confirmed=tmp_path / name)
        assert {node: again[node][0][0] for node in nodes} == pairs
