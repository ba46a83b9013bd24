"""SemanticIndex: search, suggested parents, audits and mappings."""

import csv
import json
import pickle
import random
import subprocess
import sys

import numpy as np
import pandas as pd
import pytest
import yaml
from cli_walk import run
from safetensors.numpy import load_file, save_file
from sklearn.feature_extraction.text import TfidfVectorizer

import spiraltorch as st
from spiraltorch.semantic import SemanticIndex

SHOP = {
    "Furniture": {
        "Seating": ["Sofas", "Armchairs", "Stools"],
        "Tables": ["Desks", "Dining tables", "Coffee tables"],
    },
    "Food": {"Fruit": ["Apples", "Bananas", "Cherries"], "Dairy": ["Milk", "Butter", "Cheese"]},
    "Electronics": {
        "Computers": ["Laptops", "Desktops", "Tablets"],
        "Audio": ["Headphones", "Speakers", "Microphones"],
    },
}
PARENTS = {group: top for top, groups in SHOP.items() for group in groups}
PARENTS |= {leaf: group for groups in SHOP.values() for group in groups for leaf in groups[group]}


def tree(parents):
    return st.Hierarchy.from_edges(list(parents.items()))


def names(ranking):
    return [name for name, _ in ranking]


@pytest.fixture(scope="module")
def shop(sentence_encoder):
    return SemanticIndex(tree(PARENTS), sentence_encoder)


@pytest.fixture(scope="module")
def products(root):
    """Product names below their classes, for some families."""
    with open(root / "examples" / "products.csv", encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    families = set(sorted({row["family"] for row in rows})[::3])
    rows = [row for row in rows if row["family"] in families]
    parents = {row["class"]: f"{row['family']}." for row in rows}
    leaves = {row["name"]: row["class"] for row in rows if row["name"] not in parents}
    return parents, dict(random.Random(0).sample(sorted(leaves.items()), 500))


def test_an_encoder_finds_other_words(shop):
    found = shop.search(["couch", "earbuds", "something to listen to music with"], k=2)
    assert [names(r)[0] for r in found[:2]] == ["Sofas", "Headphones"]
    assert set(names(found[2])) < {"Audio", "Headphones", "Speakers"}
    assert shop.search("Milk", 1) == [("Milk", pytest.approx(1, abs=1e-5))]
    assert shop.search([]) == []


def test_without_an_encoder_the_score_is_the_tfidf_cosine():
    roots = ["gaming laptops", "laptop bags", "desk lamps", "top"]
    index = SemanticIndex(st.Hierarchy.from_edges([(name, "zzz") for name in roots]))
    tfidf = TfidfVectorizer(analyzer="char_wb", ngram_range=(3, 5), sublinear_tf=True)
    vectors = tfidf.fit_transform([*roots, "zzz"]).toarray()
    expected = {name: s for name, s in zip(roots, vectors[:4] @ vectors[1], strict=True) if s > 0}
    assert dict(index.search("Laptop  BAGS!")) == pytest.approx(expected, abs=1e-5)
    assert index.search("couch") == []
    assert "SentenceEncoder" in repr(index)


def test_names_are_read_as_words_and_synonyms_count(tmp_path):
    edges = [
        ("http://x.org/o#RedWine", "hunting_dog.n.01"),
        ("hunting_dog.n.01 > Pups", "hunting_dog.n.01"),
    ]
    index = SemanticIndex(st.Hierarchy.from_edges(edges))
    for query, node in {
        "red wine": edges[0][0],
        "hunting dog": edges[0][1],
        "pups": edges[1][0],
    }.items():
        assert index.search(query, 1) == [(node, pytest.approx(1))]
    (tmp_path / "o.obo").write_text(
        "[Term]\nid: X:1\nname: organ\n\n[Term]\nid: X:2\nname: heart\nis_a: X:1\nalt_id: X:3\n"
        'synonym: "cardiac pump" EXACT []\n\n[Term]\nid: X:4\nname: lung\nis_a: X:1\n'
    )
    index = SemanticIndex(tmp_path / "o.obo")
    assert index.search("cardiac pump", 1) == [("X:2", pytest.approx(1))]
    assert index.evaluate_search() == {"queries": 1, "top1": 0, "top5": 0, "mrr": 0}


@pytest.mark.parametrize("k", [1, 3, 10])
def test_a_query_with_inner_capitals_is_searched_split_and_as_typed(k):
    labels = ["IgG deficiency", "IgA deficiency", "Low Ig level", "High HbA1c", "Vitamin A", "IgG"]
    index = SemanticIndex([(label, "Findings") for label in labels])
    forms = {"IgA": "ig a", "level": "level", "HbA1c": "hb a1c", "IgG": "ig g"}
    for (query, split), found in zip(forms.items(), index.search(list(forms), k), strict=True):
        whole, parts = dict(index.search(query.lower())), dict(index.search(split))
        best = {node: max(whole.get(node, 0), parts.get(node, 0)) for node in whole | parts}
        assert [score for _, score in found] == sorted(best.values(), reverse=True)[:k]
        assert found == [(node, best[node]) for node in dict(found)]
    # The label "IgG" is split like the query, so it ranks high too.
    assert set(names(index.search("IgA", 2))) == {"IgA deficiency", "IgG"}


SKOS = "http://www.w3.org/2004/02/skos/core#"
DEFINED = {
    "t.csv": "id,parent_id,name,Description\n1,,organ,\n2,1.0,heart,It pumps blood\n3,1.0,lung,\n",
    "t.json": '[{"id": "1"}, {"id": "2", "name": "heart", "parent": "1",'
    '"definition": "It pumps blood"}]',
    "t.obo": '[Term]\nid: 1\n\n[Term]\nid: 2\nname: heart\ndef: "It pumps blood" [X:1]\nis_a: 1\n',
    "t.ttl": f'@prefix s: <{SKOS}> . <x:2> s:broader <x:1>; s:prefLabel "heart";'
    's:definition "Es pumpt"@de, "It pumps blood"@en, "Il pompe"@fr .',
    "o.json": '{"graphs": [{"nodes": [{"id": "1"}, {"id": "2", "lbl": "heart", "meta":'
    '{"definition": {"val": "It pumps blood"}}}],'
    '"edges": [{"sub": "2", "pred": "is_a", "obj": "1"}]}]}',
}


@pytest.mark.parametrize("name", DEFINED)
def test_definitions_are_read_and_searched(tmp_path, name):
    (tmp_path / name).write_text(DEFINED[name])
    h = st.Hierarchy.read(tmp_path / name)
    index = SemanticIndex(h)
    assert h.label(index.search("pumps")[0][0]) == "heart"
    index.save(tmp_path / "i.safetensors")
    saved = SemanticIndex.load(tmp_path / "i.safetensors").hierarchy
    for same in (h, saved, pickle.loads(pickle.dumps(h)), h.subtree(h.roots()[0]), h.closure()):
        assert (same.definition("heart"), same.definition(h.roots()[0])) == ("It pumps blood", "")


def test_the_parent_tells_namesakes_apart():
    h = tree({"Men > Shoes": "Men", "Women > Shoes": "Women"})
    found = names(SemanticIndex(h).search("shoes for women"))
    assert found.index("Women > Shoes") < found.index("Men > Shoes")


def test_suggested_parents(shop):
    found = shop.suggest_parents(["Yogurt", "Pears", "Benches", "Amplifiers"], k=100)
    assert [names(r)[0] for r in found] == ["Dairy", "Fruit", "Seating", "Audio"]
    assert set(names(found[0])) == {*shop.hierarchy.nodes, None}
    assert sum(score for _, score in found[0]) == pytest.approx(1, abs=1e-4)
    with st.no_grad():
        assert SemanticIndex(shop.hierarchy, shop.encoder).suggest_parents("Yogurt", 3) == [
            (name, pytest.approx(score, abs=1e-4)) for name, score in found[0][:3]
        ]


@pytest.mark.parametrize("with_encoder", [False, True])
def test_the_ranker_beats_the_nearest_class_and_its_estimate_holds(
    products, sentence_encoder, with_encoder
):
    classes, leaves = products
    held = dict(list(leaves.items())[:200])
    known = classes | dict(list(leaves.items())[200:])
    index = SemanticIndex(tree(known), sentence_encoder if with_encoder else None)
    top = [names(r)[0] for r in index.suggest_parents(list(held))]
    accuracy = np.mean([a == b for a, b in zip(top, held.values(), strict=True)])
    cosine = (
        sentence_encoder.encode(list(held)).numpy()
        @ sentence_encoder.encode(list(classes)).numpy().T
    )
    assert accuracy > np.mean(np.array(list(classes))[cosine.argmax(1)] == list(held.values()))
    assert index.evaluate_suggestions()["top1"] == pytest.approx(accuracy, abs=0.15)


def test_an_audit_finds_a_misplaced_node_and_a_duplicate(sentence_encoder, tmp_path):
    h = tree(PARENTS | {"Bananas": "Computers", "Headphone": "Audio"})
    audit = SemanticIndex(h, sentence_encoder).audit(3, view=tmp_path / "a.html")
    assert audit.suspects[0][:3] == ("Bananas", "Computers", "Fruit")
    assert [set(pair[:2]) for pair in audit.duplicates] == [{"Headphones", "Headphone"}]
    assert "Fits better under Food" in (tmp_path / "a.html").read_text()


def test_a_second_parent_is_no_better_parent(sentence_encoder):
    h = st.Hierarchy.from_edges([("Bananas", "Computers"), *PARENTS.items()])
    assert "Bananas" not in [s.node for s in SemanticIndex(h, sentence_encoder).audit().suspects]


def test_a_descendant_through_a_second_parent_is_no_better_parent():
    edges = [("red apple", "tools"), ("saws", "tools"), ("red apples", "food"), ("milk", "food")]
    edges += [(f"red apple {kind}", "red apples") for kind in ("pie", "juice", "jam")]
    first = SemanticIndex(st.Hierarchy.from_edges(edges)).audit().suspects
    assert ("red apple", "tools", "red apples") in [s[:3] for s in first]
    h = st.Hierarchy.from_edges([*edges, ("red apples", "red apple")])
    for node, _, better, _ in SemanticIndex(h).audit().suspects:
        assert better not in h.descendants(node)


def defined(tmp_path, rows):
    pd.DataFrame(rows, columns=["id", "parent_id", "name", "definition"]).to_csv(
        tmp_path / "d.csv", index=False
    )
    return st.Hierarchy.read(tmp_path / "d.csv")


def test_an_audit_reads_the_definition_of_a_rare_word(sentence_encoder, tmp_path):
    rows = [
        (name, parent, name, "") for name, parent in (dict.fromkeys(SHOP, "") | PARENTS).items()
    ]
    h = defined(tmp_path, [*rows, ("x", "Computers", "Zorvik", "a soft cheese made of cow's milk")])
    assert SemanticIndex(h, sentence_encoder).audit(1).suspects[0][:3] == (
        "x",
        "Computers",
        "Dairy",
    )


def test_duplicates_among_roots_and_with_different_definitions(tmp_path):
    rows = [("a", "", "Lamps", "they give light"), ("b", "", "Lamps", "for reading in bed")]
    rows += [("c", "", "Food", ""), ("d", "c", "Milk", "")]
    assert SemanticIndex(defined(tmp_path, rows)).audit().duplicates == [("a", "b", 1)]


def test_the_audit_estimates_its_recall(products, sentence_encoder):
    h = tree(products[0] | products[1])
    scores = SemanticIndex(h, sentence_encoder).evaluate_audit()
    assert scores["moved"] == len(h) // 100
    assert scores["far_recall"] >= 0.3  # chance is 0.02


OTHER = {
    "Chairs and couches": "Home furnishings", "Couches": "Chairs and couches",
    "Produce": "Groceries", "Dairy products": "Groceries", "Cheeses": "Dairy products",
    "PCs": "Consumer electronics", "Notebook computers": "PCs",
    "Sound equipment": "Consumer electronics",
}  # fmt: skip


def test_matching_uses_meaning_and_structure(shop):
    mapping = shop.match(tree(OTHER), k=2)
    assert list(mapping) == shop.hierarchy.nodes
    best = {node: names(ranked)[0] for node, ranked in dict(mapping).items()}
    assert (best["Sofas"], best["Cheese"], best["Food"]) == ("Couches", "Cheeses", "Groceries")
    assert best["Butter"] == "Dairy products"  # it has no equal


def test_a_mapping_reads_like_a_dict():
    h = st.Hierarchy.read(
        pd.DataFrame({"id": [1, 2], "parent_id": [None, 1], "name": ["Food", "Milk"]})
    )
    mapping = SemanticIndex(h).match(h)
    assert dict(mapping.items()) == dict(mapping) and len(mapping.items()) == 2
    assert "Milk" in mapping and 2 in mapping and "Tea" not in mapping


def test_tables_and_saved_indexes_as_arguments(shop, tmp_path):
    table = pd.DataFrame({"note": "", "target": ["Milk", "Desks"], "source": ["Sofas", "Apples"]})
    shop.save(tmp_path / "i.safetensors")
    mapping = shop.match(tmp_path / "i.safetensors", confirmed=table)
    assert (mapping["Sofas"], mapping["Apples"]) == ([("Milk", 1)], [("Desks", 1)])
    assert [names(r) for r in shop.search(table["target"], 1)] == [["Milk"], ["Desks"]]
    with pytest.raises(st.DTypeError, match="pass the column"):
        shop.search(table)


def test_confirmed_pairs_guide_their_relatives():
    ours = SemanticIndex(tree({"a > Other": "a", "b > Other": "b"}))
    theirs = tree({"x > Other": "x", "y > Other": "y"})
    for top in "xy":
        mapping = ours.match(theirs, confirmed={"a": top})
        assert mapping["a"] == [(top, 1)]
        assert names(mapping["a > Other"]) == [f"{top} > Other"]
    with pytest.raises(ValueError, match="two confirmed counterparts"):
        ours.match(theirs, confirmed=[("a", "x"), ("a", "y")])


@pytest.mark.parametrize("seed", range(10))
def test_a_random_hierarchy_matches_its_shuffled_copy(seed):
    r = random.Random(seed)
    words = [
        f"{''.join(r.choices('abcdefghij', k=7))}{i}" for i in range(r.choice([2, 3, 10, 150]))
    ]
    edges = [
        (w, r.choice(words[max(0, i - r.choice([1, 200])) : i])) for i, w in enumerate(words) if i
    ]
    index = SemanticIndex(st.Hierarchy.from_edges(edges))
    mapping = index.match(st.Hierarchy.from_edges(r.sample(edges, len(edges))), k=3)
    assert all(names(mapping[word])[0] == word for word in words)
    assert all(0 <= score <= 1 for word in words for _, score in mapping[word])
    assert sum(score for _, score in index.suggest_parents("abc", 64)) == pytest.approx(1, abs=1e-4)
    for node, _, better, score in index.audit(200).suspects:
        assert np.isfinite(score) and better not in [node, *index.hierarchy.descendants(node)]


ODD = {
    'a, "b"': "=root",
    "GO:0000001": "=root",
    "http://x.org/o#Wine": "=root",
    "tab\té #": "=root",
}


@pytest.mark.parametrize("name", ["m.csv", "m.tsv", "m.sssom.tsv"])
def test_mapping_files_read_back_as_confirmed(tmp_path, name):
    path = tmp_path / name
    index = SemanticIndex(tree({k: v for k, v in ODD.items() if name != "m.tsv" or "\t" not in k}))
    swapped = dict(zip(index.hierarchy.nodes, reversed(index.hierarchy.nodes), strict=True))
    index.match(index, confirmed=swapped).write(path)
    assert {k: names(v)[0] for k, v in dict(index.match(index, confirmed=path)).items()} == swapped
    index.match(index).write(path, guard_formulas=False)
    with open(path, encoding="utf-8", newline="") as file:
        lines = [line for line in file if not line.startswith("#")]
    rows = list(csv.reader(lines, delimiter="," if name == "m.csv" else "\t"))
    assert [row[1].split() for row in rows[1:]] == [node.split() for node in index.hierarchy.nodes]


OBO = "http://purl.obolibrary.org/obo/"
IRIS = {"GO:0000001": f"{OBO}GO_0000001", "NCIT:C123": f"{OBO}NCIT_C123"}
IRIS["http://x.org/o#Café"] = "http://x.org/o#Caf%c3%a9"
IRIS |= {iri: iri for iri in (
    "http://x.org/o#Wine", "http://x.org/Paris_(France)", "http://x.org/a%20b/",
    "http://www.w3.org/2002/07/owl#Thing", f"{OBO}HP_0000118",
)}  # fmt: skip


def sssom_rows(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    bases = yaml.safe_load("\n".join(line[1:] for line in lines if line[0] == "#"))["curie_map"]
    return bases, list(csv.DictReader((line for line in lines if line[0] != "#"), delimiter="\t"))


def test_compact_uris_expand_to_the_iris_of_the_nodes(tmp_path):
    h = tree(dict.fromkeys(IRIS, "root"))
    SemanticIndex(h).match(h, confirmed={name: name for name in IRIS}).write(
        tmp_path / "m.sssom.tsv"
    )
    bases, rows = sssom_rows(tmp_path / "m.sssom.tsv")
    assert len(set(bases.values())) == len(bases)  # SSSOM's tools refuse two prefixes for one base
    assert bases["owl"] == "http://www.w3.org/2002/07/owl#"  # and any other for a built-in one
    for side in ("subject", "object"):
        ids = {row[f"{side}_label"]: row[f"{side}_id"].split(":", 1) for row in rows}
        assert {name: bases[ids[name][0]] + ids[name][1] for name in IRIS} == IRIS


def test_a_counterpart_of_the_same_name_is_not_broader(tmp_path):
    ours = SemanticIndex(tree({"Chairs": "Seating", "Stools": "Seating"}))
    pairs = dict.fromkeys(ours.hierarchy.nodes, "chairs")
    ours.match(tree({"chairs": "home"}), confirmed=pairs).write(tmp_path / "m.sssom.tsv")
    found = {
        row["subject_label"]: row["predicate_id"] for row in sssom_rows(tmp_path / "m.sssom.tsv")[1]
    }
    assert (found["Chairs"], found["Stools"]) == ("skos:closeMatch", "skos:broadMatch")


@pytest.mark.tier("ontologies")
def test_sssom_validates_mapping_files(tmp_path):
    pytest.importorskip("sssom")
    path = tmp_path / "m.sssom.tsv"
    ours = ODD | dict.fromkeys(IRIS, "=root")
    SemanticIndex(tree(ours)).match(tree(ours | PARENTS), k=2, confirmed={"=root": "Food"}).write(
        path
    )
    program = "from sssom.cli import main; main()"
    done = subprocess.run(
        [sys.executable, "-c", program, "validate", path],
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, done.stderr) == (0, "")  # it only reports the rows that it drops


@pytest.mark.parametrize("with_encoder", [False, True])
def test_a_saved_index_gives_the_same_results(tmp_path, shop, with_encoder):
    index = shop if with_encoder else SemanticIndex(shop.hierarchy)
    index.save(tmp_path / "i.safetensors")
    loaded = SemanticIndex.load(tmp_path / "i.safetensors")
    assert loaded.search("table") == index.search("table")
    assert loaded.suggest_parents("Side tables") == index.suggest_parents("Side tables")
    assert loaded.audit() == index.audit()
    if not with_encoder:
        with pytest.raises(ValueError, match="n-grams alone"):
            SemanticIndex.load(tmp_path / "i.safetensors", shop.encoder)
        with pytest.raises(ValueError, match="different encoders"):
            loaded.match(shop)


def test_the_first_format_opens(root, shop):
    stored = SemanticIndex.load(root / "tests" / "compat" / "semantic" / "shop.safetensors")
    assert stored.hierarchy.nodes == ["Sofas", "Seating", "Stools"]
    assert names(stored.search("couch", 1)) == ["Sofas"]


def test_the_stored_rankers_are_used(root, tmp_path):
    path = root / "tests" / "compat" / "semantic" / "with-rankers.safetensors"
    stored, tensors = SemanticIndex.load(path), load_file(path)
    for definition, ranker in ((None, "ranker"), ("a drink", "ranker_with_definitions")):
        assert names(stored.suggest_parents("white tea", 1, definitions=definition)) == ["tea"]
        changed = tensors | {ranker: tensors[ranker] * 0}  # all candidates are then equally likely
        save_file(changed, tmp_path / "i", {"format": "spiraltorch.semantic/1"})
        found = SemanticIndex.load(tmp_path / "i").suggest_parents(
            "white tea", 64, definitions=definition
        )
        assert [score for _, score in found] == pytest.approx([1 / len(found)] * len(found))


def test_damaged_files_are_refused(tmp_path, shop):
    path = tmp_path / "i.safetensors"
    shop.save(path)
    whole, tensors = path.read_bytes(), load_file(path)
    metadata = json.loads(whole[8 : 8 + int.from_bytes(whole[:8], "little")])["__metadata__"]
    del metadata["spiraltorch.checksum"]
    texts = json.loads(tensors["texts"].tobytes()) | {"nodes": [99] * len(shop.hierarchy)}
    for change in (
        {"vectors": tensors["vectors"][1:]},
        {"vectors": tensors["vectors"] * np.nan},
        {"ranker": tensors["ranker"][1:]},
        {"ranker": tensors["ranker"] * np.nan},
        {"texts": np.frombuffer(json.dumps(texts).encode(), np.uint8)},
    ):
        save_file(tensors | change, path, metadata)
        with pytest.raises(st.FormatError, match="damaged"):
            SemanticIndex.load(path, shop.encoder)


def test_bad_input(shop):
    for call, words in [
        (lambda: shop.search(["a", "  "]), "text 1 is blank"),
        (lambda: shop.suggest_parents("a", k=0), "k: got 0"),
        (shop.evaluate_search, "no synonyms or definitions"),
        (lambda: SemanticIndex(st.Hierarchy.from_parents([-1, 0])), "no names in words"),
        (lambda: SemanticIndex(st.Hierarchy.from_edges([("a", "b"), ("b", "a")])), "cycle"),
        (lambda: shop.match(tree(ODD)).write("m.tsv"), "write CSV instead"),
        (lambda: shop.match(shop).write("m.xlsx"), "use the extension"),
    ]:
        with pytest.raises(ValueError, match=words):
            call()


def test_commands(tmp_path, monkeypatch, shop):
    monkeypatch.chdir(tmp_path)
    shop.hierarchy.write("shop.csv")
    tree(OTHER).write("other.csv")
    assert "--encoder also" in run("search", "shop.csv", "sofa").err
    done = run("search", "shop.csv", "--encoder", "couch", "-k", 1, "--save", "i.safetensors")
    assert done.out.endswith("  Furniture > Seating > Sofas\n")
    (tmp_path / "new.txt").write_text("\ufeffYogurt\r\n\r\nPears\r\n")
    lines = run("suggest", "i.safetensors", "--from", "new.txt", "--json").out.splitlines()
    assert [json.loads(line)["results"][0]["path"] for line in lines] == [
        "Food > Dairy",
        "Food > Fruit",
    ]
    audit = json.loads(run("audit", "i.safetensors", "--json", "--eval").out)
    assert [s["node"]["name"] for s in audit["suspects"]] == [s.node for s in shop.audit().suspects]
    assert run("match", "i.safetensors", "other.csv", "-o", "m.csv").code == 0
    assert "Sofas,Sofas,Couches,Couches,1," in (tmp_path / "m.csv").read_text()
    done = run(
        "match",
        "shop.csv",
        "other.csv",
        "--encoder",
        shop.encoder.name,
        "--confirmed",
        "m.csv",
        "--eval",
    )
    assert f"on {len(shop.hierarchy)} held-out queries" in done.out
    assert run("search", "shop.csv").code == 2


def test_text_before_a_colon_counts_unless_most_labels_share_it():
    labels = ["Chairs", "Red wine", "Re:Zero", "Zero"]
    index = SemanticIndex(tree(dict.fromkeys(labels, "Shop")))
    assert "Chairs" in names(index.search("chairs:red"))
    assert dict(index.search("Zero"))["Re:Zero"] < 0.99
    curies = tree({"wine:RedWine": "wine:Wine", "wine:Port": "wine:Wine"})
    assert SemanticIndex(curies).search("Red Wine")[0] == ("wine:RedWine", pytest.approx(1, 1e-5))
