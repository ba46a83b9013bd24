"""`diff`, and how it and `extend` match the nodes of two versions."""

import csv
import io
import pickle
import random
import unicodedata

import pytest

from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy

LEVELS = [
    "Shop,Clothing,Men,Shoes",
    "Shop,Clothing,Men,Other",
    "Shop,Clothing,Women,Hats",
    "Shop,Clothing,Women,Other",
    "Shop,Sports,Balls,Other",
    "Shop,Sports,Balls,Golf",
]


@pytest.fixture(params=["levels", "paths as names"])
def without_ids(request, tmp_path):
    def read(rows):
        if request.param == "levels":
            (tmp_path / "t.csv").write_text("\n".join(["level1,level2,level3,level4", *rows]))
            return Hierarchy.read(tmp_path / "t.csv")
        paths = [row.strip(",").split(",") for row in rows]
        edges = [(" > ".join(p[: i + 1]), " > ".join(p[:i])) for p in paths for i in range(len(p))]
        return Hierarchy.from_edges(list(dict.fromkeys(edges)))

    return read


def changes(diff):
    found = diff.to_dict()
    return {
        kind: [c["path"] or c["old_path"] for c in some] for kind, some in found.items() if some
    }


def replaced(old, new):
    return [row.replace(old, new) for row in LEVELS]


@pytest.mark.parametrize(
    "rows, expected",
    [
        (LEVELS[::-1], {}),
        ([*LEVELS, "Shop,Clothing,Women,Shoes"], {"added": ["Shop > Clothing > Women > Shoes"]}),
        (LEVELS[:3] + LEVELS[4:], {"removed": ["Shop > Clothing > Women > Other"]}),
        (replaced("Clothing,Men", "Sports,Men"), {"moved": ["Shop > Sports > Men"]}),
        (replaced("Men,Shoes", "Women,Shoes"), {"moved": ["Shop > Clothing > Women > Shoes"]}),
        (replaced(",Men,", ",Gents,"), {"renamed": ["Shop > Clothing > Gents"]}),
        (replaced("Shop", "Store"), {"renamed": ["Store"]}),
        (
            [row.replace("Women", "Ladies") for row in replaced(",Men,", ",Gents,")],
            {"renamed": ["Shop > Clothing > Gents", "Shop > Clothing > Ladies"]},
        ),
        (
            replaced("Golf", "Polo"),
            {
                "added": ["Shop > Sports > Balls > Polo"],
                "removed": ["Shop > Sports > Balls > Golf"],
            },
        ),
    ],
)
def test_nodes_without_ids_are_matched_by_path_then_label(without_ids, rows, expected):
    diff = without_ids(LEVELS).diff(without_ids(rows))
    assert changes(diff) == expected and bool(diff) == bool(expected)


def test_extend_keeps_a_node_beside_a_new_namesake_and_follows_a_move(without_ids):
    embedding = without_ids(LEVELS).embed(dim=5)
    before = embedding["Men > Shoes"].tolist()
    growth = embedding.extend(without_ids([*LEVELS, "Shop,Clothing,Women,Shoes"]))
    assert (len(growth.added), growth.removed, growth.moved) == (1, [], [])
    assert embedding["Men > Shoes"].tolist() == before
    embedding = without_ids(LEVELS).embed(dim=5)
    growth = embedding.extend(without_ids(replaced("Clothing,Men", "Sports,Men")))
    assert (growth.added, growth.removed, len(growth.moved)) == ([], [], 3)


def table(path, nodes):
    rows = [f"{i},{p},{name}" for i, (name, above) in nodes.items() for p in above or [""]]
    path.write_text("\n".join(["id,parent_id,name", *rows]))
    return Hierarchy.read(path)


@pytest.mark.parametrize("seed", range(15))
def test_nodes_with_ids_are_compared_as_sets_are(seed, tmp_path):
    rng = random.Random(seed)

    def node(ids, i):
        above = [j for j in ids if j < i]
        return f"Name {rng.randrange(12)}", rng.sample(
            above, min(len(above), rng.choice([1, 1, 2]))
        )

    old = {i: node(range(1, 40), i) for i in range(1, 40)}
    ids = [i for i in range(1, 45) if rng.random() < 0.9]
    new = {i: old[i] if i in old and rng.random() < 0.7 else node(ids, i) for i in ids}
    new = {i: (name, [p for p in above[::-1] if p in new]) for i, (name, above) in new.items()}
    diff = table(tmp_path / "old.csv", old).diff(table(tmp_path / "new.csv", new))
    both = old.keys() & new.keys()
    assert set(map(int, diff.added)) == new.keys() - both
    assert set(map(int, diff.removed)) == old.keys() - both
    assert set(map(int, diff.moved)) == {i for i in both if set(old[i][1]) != set(new[i][1])}
    assert set(map(int, diff.renamed)) == {i for i in both if old[i][0] != new[i][0]}


def test_a_diff_as_text_json_and_csv(tmp_path):
    old = {1: ("Shop", []), 2: ("Toys", [1]), 3: ("Kites", [2]), 4: ("Maps", [1])}
    new = {1: ("Shop", []), 2: ("Toys", [1]), 3: ('Big "kites"', [1]), 5: ("Dolls", [2])}
    table(tmp_path / "new.csv", new)
    diff = pickle.loads(pickle.dumps(table(tmp_path / "old.csv", old).diff(tmp_path / "new.csv")))
    assert repr(diff) == "HierarchyDiff(1 added, 1 removed, 1 moved, 1 renamed)"
    assert str(diff).splitlines() == [
        "added    Shop > Toys > Dolls (5)",
        'moved    Shop > Big "kites" (3): from Toys (2) to Shop (1)',
        "removed  Shop > Maps (4)",
        'renamed  Shop > Big "kites" (3): was Kites',
    ]
    moved = {"name": "3", "label": 'Big "kites"', "path": 'Shop > Big "kites"', "parents": ["1"]}
    moved |= {"old_name": "3", "old_label": "Kites", "old_path": "Shop > Toys > Kites"}
    assert diff.to_dict()["moved"] == [moved | {"old_parents": ["2"]}]
    rows = list(csv.DictReader(io.StringIO(diff.to_csv())))
    assert rows[1] == moved | {"change": "moved", "parents": "1", "old_parents": "2"}


def test_versions_with_cycles_are_compared():
    cycle = [("a", "b"), ("b", "a")]
    assert Hierarchy.from_edges(cycle).diff(Hierarchy.from_edges([*cycle, ("c", "a")])).added == [
        "c"
    ]


@pytest.mark.parametrize("forms", [("NFC", "NFD"), ("NFD", "NFC")])
def test_the_unicode_form_of_a_name_is_no_change(without_ids, forms):
    def version(form, rows):
        return without_ids([unicodedata.normalize(form, row) for row in rows])

    rows = ["Shop,Cafés,Thé,Thé vert", "Shop,Cafés,Crème,", "Shop,Épices,Poivre,"]
    old = version(forms[0], rows)
    assert not old.diff(version(forms[1], rows))
    moved = old.diff(version(forms[1], [rows[0].replace("Cafés", "Épices"), *rows[1:]]))
    assert (len(moved), len(moved.moved)) == (1, 1)


def test_a_wide_node_is_split_into_many_groups():
    size = 40_000  # comparing each group with all former children would take minutes
    old = Hierarchy.from_edges([("misc", "all")] + [(f"c{i}", "misc") for i in range(size)])
    groups = [(f"g{i}", "all") for i in range(size // 2)]
    diff = old.diff(groups + [(f"c{i}", f"g{i // 2}") for i in range(size)])
    assert (len(diff.added), diff.removed, len(diff.moved)) == (size // 2, ["misc"], size)


def ontology(path, terms):
    stanzas = [f"[Term]\nid: X:{i}\n{lines}\n" for i, lines in terms.items()]
    path.write_text("\n".join(["format-version: 1.2\n", *stanzas]))
    return Hierarchy.read(path)


def test_edited_and_replaced_terms(tmp_path):
    names = ["heart", "lung", "pulmo", "cardium", "liver"]
    old = {1: "name: organ"} | {i: f"name: {name}\nis_a: X:1" for i, name in enumerate(names, 2)}
    new = {
        1: old[1] + '\ndef: "A part of a body." []',
        2: old[2] + "\nalt_id: X:5",
        3: old[3] + '\nsynonym: "lights" EXACT []',
        4: "name: obsolete pulmo\nis_obsolete: true\nreplaced_by: X:3",
    }
    diff = ontology(tmp_path / "old.obo", old).diff(ontology(tmp_path / "new.obo", new))
    assert (diff.edited, diff.replaced_by) == (["X:1", "X:3"], {"X:4": ["X:3"], "X:5": ["X:2"]})
    assert repr(diff) == "HierarchyDiff(0 added, 3 removed, 0 moved, 0 renamed, 2 edited)"
    assert str(diff).splitlines() == [
        "edited   organ (X:1): definition",
        "edited   organ > lung (X:3): synonyms",
        "removed  organ > pulmo (X:4): replaced by lung (X:3)",
        "removed  organ > cardium (X:5): replaced by heart (X:2)",
        "removed  organ > liver (X:6)",
    ]
    organ, lung = diff.to_dict()["edited"]
    assert (organ["old_definition"], organ["definition"]) == ("", "A part of a body.")
    assert (lung["old_synonyms"], lung["synonyms"]) == ([], ["X:4", "lights"])
    rows = list(csv.DictReader(io.StringIO(diff.to_csv())))
    assert [row["replaced_by"] for row in rows] == ["", "", "X:3", "X:2", ""]
    assert rows[1]["synonyms"] == "X:4|lights"


def test_a_replacement_in_an_obo_graph():
    obo = "http://purl.obolibrary.org/obo/"

    def version(meta):
        nodes = [{"id": f"{obo}X_{i}", "lbl": f"term {i}"} for i in (1, 2, 3)]
        nodes[2]["meta"] = meta
        edges = [{"sub": f"{obo}X_{i}", "pred": "is_a", "obj": f"{obo}X_1"} for i in (2, 3)]
        return Hierarchy.read({"graphs": [{"nodes": nodes, "edges": edges}]})

    for other in ("X:2", f"{obo}X_2"):
        values = [{"pred": f"{obo}IAO_0100001", "val": other}]
        diff = version({}).diff(version({"deprecated": True, "basicPropertyValues": values}))
        assert (diff.replaced_by, len(diff)) == ({f"{obo}X_3": [f"{obo}X_2"]}, 1)


def test_definitions_that_an_embedding_does_not_store_are_no_change(tmp_path):
    h = ontology(tmp_path / "x.obo", {1: 'name: organ\ndef: "A part." []', 2: "is_a: X:1"})
    h.embed(dim=2).save(tmp_path / "e.safetensors")
    stored = HierarchyEmbedding.load(tmp_path / "e.safetensors").hierarchy
    assert not stored.diff(h) and not h.diff(stored)


@pytest.mark.parametrize("seed", range(5))
def test_rotating_the_clades_of_a_tree_moves_nothing(tmp_path, seed):
    rng = random.Random(seed)
    clades = [f"taxon{i}" for i in range(30)]
    while len(clades) > 1:
        rng.shuffle(clades)
        clades.append((clades.pop(), clades.pop()))

    def newick(clade):
        if isinstance(clade, str):
            return clade
        return "(" + ",".join(newick(child) for child in rng.sample(clade, 2)) + ")"

    paths = [tmp_path / "old.nwk", tmp_path / "new.nwk"]
    for path in paths:
        path.write_text(newick(clades[0]) + ";")
    changes = Hierarchy.read(paths[0]).diff(Hierarchy.read(paths[1]))
    assert (changes.added, changes.removed, changes.moved) == ([], [], [])
