"""Exact queries, similarity and the naming of nodes, against NetworkX and the formulas."""

import functools
import itertools
import math
import pickle
import random

import networkx as nx
import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy

METHODS = ["wu_palmer", "path", "jaccard", "resnik", "lin"]
SHOP = """id,parent_id,name
1,,Shop
2,1,Electronics
3,2,Computers
4,3,Laptops
5,3,Desktops
6,3,Tablets
7,2,Phones
8,1,Clothing
9,8,Men
10,9,Shoes
11,8,Women
12,11,Shoes
13,1,Sports
14,13,Age > 65
15,14,Boules
16,1,Écrans
"""


@pytest.fixture
def shop(tmp_path):
    (tmp_path / "shop.csv").write_text(SHOP, encoding="utf-8")
    return Hierarchy.read(tmp_path / "shop.csv")


def random_dag(seed):
    """Trees, forests, deep ones and DAGs with redundant edges. Edges lead from child to parent."""
    rng = random.Random(seed)
    size, counts = rng.randint(2, 28), [[1], [0, 1, 1, 1], [1, 1, 1, 2], [0, 1, 2, 3]][seed % 4]
    names = [f"n{i}" for i in rng.sample(range(size), size)]
    graph = nx.DiGraph()
    graph.add_nodes_from(names)
    for i in range(1, size):
        above = names[max(0, i - 3) : i] if seed % 3 == 0 else names[:i]
        graph.add_edges_from(
            (names[i], p) for p in rng.sample(above, min(len(above), rng.choice(counts)))
        )
    rows = [*graph.edges, *((n, None) for n in names if graph.out_degree(n) == 0)]
    return graph, Hierarchy.from_edges(rng.sample(rows, len(rows)))


def longest_depths(graph):
    depth = {}
    for node in nx.topological_sort(graph.reverse()):
        depth[node] = max((depth[p] + 1 for p in graph.successors(node)), default=0)
    return depth


@pytest.mark.parametrize("seed", range(40))
def test_relatives_agree_with_networkx(seed):
    graph, h = random_dag(seed)
    depth = longest_depths(graph)
    for node in graph:
        assert sorted(h.parents(node)) == sorted(graph.successors(node))
        assert sorted(h.children(node)) == sorted(graph.predecessors(node))
        for found, links in ((h.ancestors(node), graph), (h.descendants(node), graph.reverse())):
            assert sorted(found) == sorted(nx.descendants(links, node))
            steps = [nx.shortest_path_length(links, node, other) for other in found]
            assert steps == sorted(steps)
        family = {c for p in graph.successors(node) for c in graph.predecessors(p)}
        assert sorted(h.siblings(node)) == sorted((family or set(h.roots())) - {node})
        path = h.path(node)
        assert nx.is_path(graph, path[::-1]) and path[-1] == node and len(path) == depth[node] + 1
        assert h.index(h.path_text(node)) == h.index(node)


@pytest.mark.parametrize("seed", range(40))
def test_pairs_agree_with_networkx(seed):
    graph, h = random_dag(seed)
    up, depth = dict(nx.all_pairs_shortest_path_length(graph)), longest_depths(graph)
    theirs = dict(nx.all_pairs_lowest_common_ancestor(graph.reverse(), itertools.product(up, up)))
    a, b = map(list, zip(*itertools.product(graph, graph), strict=True))
    batched = zip(
        h.is_ancestor(a, b),
        h.lowest_common_ancestors(a, b),
        h.lowest_common_ancestor(a, b),
        h.distance(a, b),
        strict=True,
    )
    for x, y, (is_above, lowest, first, distance) in zip(a, b, batched, strict=True):
        common = up[x].keys() & up[y].keys()
        assert is_above is h.is_ancestor(x, y) is (x != y and x in up[y])
        assert set(lowest) == {c for c in common if not common & set(graph.predecessors(c))}
        assert [depth[c] for c in lowest] == sorted((depth[c] for c in lowest), reverse=True)
        assert lowest == h.lowest_common_ancestors(x, y)
        assert first == h.lowest_common_ancestor(x, y) == (lowest[0] if common else None)
        assert theirs.get((x, y)) in (lowest or [None])
        assert distance == min((up[x][c] + up[y][c] for c in common), default=math.inf)
        assert h.distance(x, y) == (distance if common else None)


def similarities(graph):
    up, depth = dict(nx.all_pairs_shortest_path_length(graph)), longest_depths(graph)
    content = {n: -math.log((len(nx.ancestors(graph, n)) + 1) / len(graph)) for n in graph}
    for a, b in itertools.product(graph, graph):
        common = {c: up[a][c] + up[b][c] for c in up[a] if c in up[b]}
        resnik = max((content[c] for c in common), default=0)
        ratios = (2 * (depth[c] + 1) / (2 * (depth[c] + 1) + n) for c, n in common.items())
        yield a, b, {
            "wu_palmer": max(ratios, default=0),
            "path": 1 / (1 + min(common.values(), default=math.inf)),
            "jaccard": len(common) / len(up[a] | up[b]),
            "resnik": resnik,
            "lin": 1 if a == b else 2 * resnik / (content[a] + content[b]),
        }  # fmt: skip


@pytest.mark.parametrize("seed", range(24))
def test_similarities_follow_their_formulas_and_most_similar_ranks_by_them(seed):
    graph, h = random_dag(seed)
    a, b, expected = zip(*similarities(graph), strict=True)
    for method in METHODS:
        scores = dict(zip(zip(a, b, strict=True), h.similarity(a, b, method), strict=True))
        assert list(scores.values()) == pytest.approx([one[method] for one in expected])
        for node, among in itertools.product(graph, [None, "leaves", h.nodes[::2] * 2]):
            others = set(h.leaves() if among == "leaves" else among or graph) - {node}
            best = sorted((s for o in others if (s := scores[node, o]) > 0), reverse=True)
            for k in (3, 100):
                found = h.most_similar(node, k, among, method)
                assert [score for _, score in found] == pytest.approx(best[:k])
                assert all(scores[node, other] == pytest.approx(score) for other, score in found)
                assert len({other for other, _ in found} & others) == len(found)


def test_the_most_similar_leaves_are_the_siblings(shop):
    for source in (shop, shop.embed(dim=5)):
        found = source.most_similar("Laptops", 3, among="leaves")
        assert [name.label for name, _ in found] == ["Desktops", "Tablets", "Phones"]
        assert source.similarity("Laptops", "Desktops") == found[0][1] == 2 * 3 / (4 + 4)
    with pytest.raises(ValueError, match="contains no hierarchy"):
        shop.embed().without_hierarchy().most_similar("Laptops")


def test_a_deep_chain_is_queried_without_recursion():
    h = Hierarchy.from_parents([-1, *range(49_999)])
    assert h.distance(49_999, 5) == 49_994 and h.lowest_common_ancestor(49_999, 5) == "5"
    assert len(h.path(49_999)) == 50_000 and h.index(h.path_text(49_999)) == 49_999


@pytest.mark.parametrize("array", [list, tuple, iter, np.array, pd.Series])
def test_pairs_take_any_array_and_broadcast_one_node(shop, array):
    found = shop.is_ancestor("Electronics", array([4, 10, 2]))
    assert list(found) == [True, False, False]
    assert isinstance(found, np.ndarray if array in (np.array, pd.Series) else list)
    assert list(shop.distance(array(["Laptops", "Phones"]), array(["5", "Men"]))) == [2, 4]
    rows = shop.indices(array(["Laptops", "Men"]))
    tops = shop.lowest_common_ancestor(rows, shop.index("Phones"), by_index=True)
    assert [shop.labels[i] for i in tops] == ["Electronics", "Shop"]
    assert list(shop.similarity(array([]), "Men")) == []


@pytest.mark.parametrize(
    "call, error, message",
    [
        (lambda h: h.distance([1, 2], [1, 2, 3]), ValueError, "cannot pair 2 nodes with 3"),
        (lambda h: h.distance([0], [16], by_index=True), IndexError, "got 16"),
        (lambda h: h.distance([-1], [1], by_index=True), IndexError, "got -1"),
        (lambda h: h.distance(["Men"], [1], by_index=True), TypeError, "needs integers"),
        (lambda h: h.is_ancestor([1, None], 2), TypeError, "no value"),
        (lambda h: h.similarity(1, 2, "cosine"), ValueError, "unknown method 'cosine'"),
        (lambda h: h.most_similar(1, 0), ValueError, "at least 1"),
        (lambda h: h.most_similar(1, among="roots"), ValueError, "'leaves' or a list"),
        (lambda h: h.parents("laptop"), IndexError, "did you mean 'Laptops'"),
        (lambda h: h.parents("Shop > Men > Shoes"), IndexError, "expected one of"),
    ],
)
def test_bad_queries_say_what_is_wrong(shop, call, error, message):
    with pytest.raises(error, match=message):
        call(shop)


def test_a_cycle_has_relatives_but_no_paths():
    h = Hierarchy.from_edges([("a", "b"), ("b", "c"), ("c", "a"), ("d", "a")])
    assert h.ancestors("d") == ["a", "b", "c"] and h.ancestors("a") == ["b", "c"]
    for query in (lambda: h.path("d"), lambda: h.distance("a", "d"), lambda: h.most_similar("a")):
        with pytest.raises(ValueError, match="cycle"):
            query()
    assert len(h.without_cycles("drop").path("d")) > 1


@pytest.mark.parametrize(
    "name, node",
    [
        (10, "10"),
        ("Laptops", "4"),
        ("Shop > Clothing > Men > Shoes", "10"),
        (" Shop>Clothing  >Women> Shoes ", "12"),
        ("Women > Shoes", "12"),
        ("1 > 8 > 9 > 10", "10"),
        ("Shop > Sports > Age > 65 > Boules", "15"),
        ("Shop > E\u0301crans", "16"),
    ],
)
def test_a_node_is_named_by_id_label_or_path_everywhere(shop, name, node):
    embedding = pickle.loads(pickle.dumps(shop.embed(dim=5)))
    assert name in shop and name in embedding
    assert shop.nodes[shop.index(name)] == embedding.names[embedding.index(name)] == node
    assert embedding.nearest(name) == embedding.nearest(node)
    assert embedding.ancestors(name).names == embedding.ancestors(node).names
    embedding.add("new", parents=[name])
    assert embedding.hierarchy.parents("new") == [node]


def test_an_ambiguous_label_lists_the_candidates_with_their_paths(shop):
    message = r"'10' \(Shop > Clothing > Men > Shoes\), '12' \(Shop > Clothing > Women > Shoes\)"
    for source in (shop, shop.embed()):
        assert "Shoes" not in source
        with pytest.raises(IndexError, match=message):
            source.index("Shoes")


def test_names_that_are_paths_are_not_repeated():
    h = Hierarchy.from_edges([("A > B", "A"), ("A > B > C", "A > B")])
    assert h.path_text("C") == "A > B > C" and h.index("A>B>C") == h.index("A > B > C")


def test_results_are_ids_that_show_their_labels(shop):
    (parent,) = pickle.loads(pickle.dumps(shop.parents("Laptops")))
    assert (parent, parent.label, repr(parent)) == ("3", "Computers", "'3' (Computers)")
    embedding = shop.embed()
    assert type(embedding.nearest("Laptops")[0][0]) is str
    above = {name.label for name, _ in embedding.nearest("Laptops", 3, labels=True)}
    assert above == {"Computers", "Electronics", "Shop"}


@pytest.mark.parametrize(
    "text, found",
    [
        ("laptop", ["4"]),
        ("LABTOPS", ["4"]),
        ("écrans", ["16"]),
        ("shoes", ["10", "12"]),
        ("men", ["9", "11"]),
        ("tops", ["4", "5"]),
        ("13", ["13"]),
        ("zebra", []),
        ("", []),
    ],
)
def test_find_tolerates_case_and_typos(shop, text, found):
    assert shop.find(text) == found


@functools.cache
def typos(a, b):
    """The optimal string alignment distance."""
    if not a or not b:
        return len(a + b)
    ways = [typos(a[1:], b) + 1, typos(a, b[1:]) + 1, typos(a[1:], b[1:]) + (a[0] != b[0])]
    return min([*ways, typos(a[2:], b[2:]) + 1] if a[:2] == b[1::-1] else ways)


def rank_in_find(text, name):
    """Of a name that has only letters and single spaces; None if it does not match."""
    if (name + " ").startswith(text + " "):
        return 0 if name == text else 1
    if " " + text in " " + name:
        return 2
    words, allowed = name.split(), sum(len(text) >= length for length in (3, 6, 12))
    ranks = [
        2 * count + 1 + (end < len(words))
        for first, end in itertools.combinations(range(len(words) + 1), 2)
        if (count := typos(text, " ".join(words[first:end]))) <= allowed
    ]
    return min(ranks, default=100 if text in name else None)


@pytest.mark.filterwarnings("ignore:.*differ.* only in")
@pytest.mark.parametrize("count, letters, most_words", [(120, (1, 5), 4), (3, (30, 40), 2)])
def test_find_equals_a_ranking_of_all_names(count, letters, most_words):
    r = random.Random(0)
    words = ["".join(r.choices("abc", k=r.randint(*letters))) for _ in range(count)]
    names = {" ".join(r.choices(words, k=r.randint(1, most_words))) for _ in range(count + 9)}
    h = Hierarchy.from_edges([(name, "zzzz") for name in sorted(names)])
    for _ in range(60):
        name = r.choice(h.nodes)
        text = list(name[r.choice([0, 0, 1]) :])
        for _ in range(r.randrange(3)):
            i = r.randrange(len(text) + 1)
            text[i : i + 2] = r.choice([text[i : i + 2][::-1], ["b"], ["c", *text[i : i + 2]]])
        text = "".join(text).strip() or "a"
        ranks = {node: rank_in_find(text, node) for node in h.nodes}
        if 0 in ranks.values():
            ranks = {node: rank for node, rank in ranks.items() if rank in (0, 1, 2, 100)}
        found = [node for node, rank in ranks.items() if rank is not None]
        found.sort(key=lambda node: (ranks[node], len(node)))
        assert (h.find(text, 3), h.find(text, 999)) == (found[:3], found), text
    typos.cache_clear()


def test_synonyms_are_found_even_if_two_nodes_share_them(tmp_path):
    terms = [("1", "animal", ""), ("2", "dog", "pet"), ("3", "cat", "pet"), ("4", "cow", "cattle")]
    (tmp_path / "a.obo").write_text(
        "format-version: 1.2\n"
        + "".join(
            f"\n[Term]\nid: X:{i}\nname: {name}\n"
            + (f'synonym: "{other}" EXACT []\nis_a: X:1\n' if other else "")
            for i, name, other in terms
        )
    )
    h = pickle.loads(pickle.dumps(Hierarchy.read(tmp_path / "a.obo")))
    assert h.find("Pets") == ["X:2", "X:3"] and h.find("catle", 1) == ["X:4"]
    with pytest.raises(IndexError, match="animal > dog.*animal > cat"):
        h.embed().index("pet")


@pytest.mark.parametrize("seed", range(3, 40, 4))
def test_redundant_edges_are_those_outside_the_transitive_reduction(seed):
    graph, h = random_dag(seed)
    found = {tuple(p["nodes"]) for p in h.problems() if p["kind"] == "redundant_edge"}
    assert found == graph.edges - nx.transitive_reduction(graph).edges


def test_problems_are_cycles_duplicate_siblings_and_stray_roots(shop, tmp_path):
    assert shop.problems() == []
    rows = "20,3,Laptops\n21,99,Lost\n22,,Alone\n23,24,Hen\n24,23,Egg\n"
    (tmp_path / "bad.csv").write_text(SHOP + rows, encoding="utf-8")
    problems = Hierarchy.read(tmp_path / "bad.csv", columns=("id", "parent_id")).problems()
    assert sorted((p["kind"], sorted(p["nodes"])) for p in problems) == [
        ("cycle", ["23", "24"]),
        ("duplicate_label", ["20", "4"]),
        ("stray_root", ["22"]),
        ("stray_root", ["99"]),
    ]


def test_the_first_calls_on_an_embedding_work(shop, tmp_path):
    embedding = st.HierarchyEmbedding(dim=3)
    for given in ({"a": "b"}, [("a", "b")], pd.DataFrame({"child": ["a"], "parent": ["b"]})):
        assert embedding.fit(given) and embedding.hierarchy.parents("a") == ["b"]
    embedding.fit(tmp_path / "shop.csv")
    assert embedding.evaluate().nodes == 15 and not embedding.extend(tmp_path / "shop.csv").added
    names, rows = ["Men", "Women > Shoes"], [embedding.index(9), embedding.index(12)]
    assert np.array_equal(embedding.transform(names), np.asarray(embedding.vectors)[rows])
    assert np.array_equal(embedding[names], embedding.transform(names))
    assert embedding.distance(names, "Shop") == [embedding.distance(n, "Shop") for n in names]
    frame = embedding.to_pandas()
    assert list(frame) == ["label", "x0", "x1", "x2"] and frame.loc["4", "label"] == "Laptops"
    assert np.array_equal(frame.iloc[:, 1:], embedding.numpy())


def test_wordnet_similarities_are_those_of_nltk(mammals):
    """The values of its WordNet guide. Nine levels stand in for the nouns above the mammals."""
    h = Hierarchy.read(mammals)
    assert h.lowest_common_ancestors("dog.n.01", "cat.n.01") == ["carnivore.n.01"]
    assert h.similarity("dog.n.01", "cat.n.01", "path") == 0.2
    above = [(f"level {i + 1}", f"level {i}") for i in range(8)] + [("mammal.n.01", "level 8")]
    nouns = Hierarchy.from_edges(h.edges_by_name() + above)
    assert nouns.similarity("dog.n.01", "cat.n.01") == 0.8571428571428571


def test_find_tolerates_a_typo_in_any_word():
    h = Hierarchy.read({"Gaming laptops": "Shop", "Office chairs with arms": "Shop"})
    assert h.find("labtops") == ["Gaming laptops"]
    assert h.find("chiars") == ["Office chairs with arms"]


def test_a_comparison_in_a_label_is_no_path():
    h = Hierarchy.read({"age >= 50": "age", "age < 50": "age"})
    assert h.path_text("age >= 50") == "age > age >= 50"


def test_a_tree_may_be_a_dict_of_lists_of_children():
    children = {"Shop": ["Phones", "Laptops"], "Phones": ["Android", "iOS"], "Laptops": []}
    assert Hierarchy.read(children).path("iOS") == ["Shop", "Phones", "iOS"]
    assert Hierarchy.from_edges(children).parents("Phones") == ["Android", "iOS"]
    assert Hierarchy.read({"dog": ["mammal", "pet"], "cat": ["mammal"]}).leaves() == ["dog", "cat"]
    assert not Hierarchy.read({"dog": ["mammal"]}).diff([["dog", "mammal"]])


def test_the_most_similar_leaf_of_a_deep_dag():
    depth = 20_000  # descending the chain from each ancestor would take minutes
    chain = [(f"n{i + 1}", f"n{i}") for i in range(depth)]
    h = Hierarchy.from_edges([*chain, ("leaf", "n1"), ("leaf", "side"), ("side", "n0")])
    assert h.most_similar(f"n{depth}", among="leaves") == [("leaf", 4 / (4 + depth))]


@pytest.mark.parametrize("back", [(1, 3), (2, 3)])
def test_subtree_sizes_of_a_deep_history(back):
    size = 80_000  # climbing from every merge would take about a minute
    edges = [(i, max(i - step, 0)) for i in range(1, size) for step in back]
    history = Hierarchy.from_edges([*edges, ("b", "a")])
    assert [p["nodes"] for p in history.problems() if p["kind"] == "stray_root"] == [["a"]]
    below = size - 1000 - (1 not in back)  # steps of 2 and 3 reach all but the next node
    assert history.similarity(1000, 1000, "resnik") == pytest.approx(math.log((size + 2) / below))


def test_subtree_sizes_of_a_wide_dag():
    rng = random.Random(0)
    graph = nx.DiGraph((i, p) for i in range(5, 150) for p in rng.sample(range(i), 5))
    h = Hierarchy.from_edges(graph)
    for node in graph:
        below = len(nx.ancestors(graph, node)) + 1
        assert h.similarity(node, node, "resnik") == pytest.approx(math.log(len(graph) / below))
