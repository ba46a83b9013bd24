"""The three graph examples as tools: their files, their splits, their saved models and queries."""

import collections
import importlib
import pickle
import re
import subprocess
import sys
import tracemalloc

import numpy as np
import pytest
import scipy.sparse
from conftest import ROOT

import spiraltorch as st

EXAMPLES = ROOT / "examples"


def run(name, *arguments, fails=False):
    command = [sys.executable, "-B", EXAMPLES / name, *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode != 0) == fails and "Traceback" not in done.stderr, done.stderr
    return done


def ask(name, model, *query):
    lines = run(name, "--model", model, "--query", *query).stdout.splitlines()
    return [line.split("\t") for line in lines]


def written(path, rows, end="\n"):
    path.write_bytes("".join("\t".join(map(str, row)) + end for row in rows).encode())
    return path


@pytest.fixture
def imported(monkeypatch):
    monkeypatch.syspath_prepend(EXAMPLES)
    return importlib.import_module


def test_the_best_state_is_restored(imported, capsys):
    model = st.nn.Linear(1, 1)
    best = imported("training_runs").BestState(model, "MRR", 3)
    for epoch, score in enumerate([0.2, 0.7, 0.4], 1):
        model.load_state_dict({name: [[epoch]] for name in model.state_dict()})
        best.offer(epoch, score)
    best.restore()
    assert model.weight.item() == 2
    assert "epoch 3 of 3: validation MRR 0.400" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("prefix", "flags"), [("film", ["--columns", "0,1"]), ("", ["--bipartite"])]
)
def test_random_ratings_score_chance_and_only_items_are_recommended(tmp_path, prefix, flags):
    """With 1,800 test edges, the AUC of chance has a deviation of 0.01."""
    pairs = np.random.default_rng(0).integers((900, 100), size=(20000, 2))
    path = written(tmp_path / "ratings.tsv", [(a, f"{prefix}{b}") for a, b in pairs])
    model = tmp_path / "model.safetensors"
    done = run("graph_network.py", path, "--no-header", *flags, "--epochs", 30, "--save", model)
    scores = re.search(r"AUC (\S+) \(without a model: degrees (\S+)\)", done.stdout).groups()
    assert list(map(float, scores)) == pytest.approx([0.5, 0.5], abs=0.03)
    assert f" {len(np.unique(pairs, axis=0))} edges" in done.stdout

    unrated = set(range(100)) - set(pairs[pairs[:, 0] == 500, 1])
    found = {name for name, _ in ask("graph_network.py", model, 500)}
    assert len(found) == 10 and found <= {f"{prefix or 'item:'}{item}" for item in unrated}


@pytest.mark.parametrize("flags", [[], ["--euclidean", "--dim", "4"]])
def test_a_saved_graph_network_names_the_class_and_the_missing_link(tmp_path, flags):
    cliques = [(a, b) for a in range(60) for b in range(a) if a // 30 == b // 30]
    edges = written(tmp_path / "edges", [edge for edge in cliques if edge != (45, 40)])
    np.save(tmp_path / "labels.npy", np.repeat([3, 7], 30))
    model = tmp_path / "model.safetensors"
    files = [edges, "--labels", tmp_path / "labels.npy", "--save", model]
    done = run("graph_network.py", *files, *flags)
    assert "validation ROC AUC" in done.stderr and "epoch 1000" not in done.stderr

    (kind,), (link, _), *_ = ask("graph_network.py", model, 45)
    assert (kind, link) == ("class: 7", "40")
    unknown = run("graph_network.py", "--model", model, "--query", "x", fails=True)
    assert "no node 'x'" in unknown.stderr
    other = run("entailment_cones.py", "--model", model, "--query", 45, fails=True)
    assert "expected a file that entailment_cones.py wrote" in other.stderr


@pytest.mark.parametrize(
    "flags", [["--query", "x"], ["--save", "edges.csv"], ["--save", "nowhere/m.safetensors"]]
)
def test_what_would_fail_after_the_training_is_refused_before_it(flags):
    done = run("graph_network.py", *flags, fails=True)
    assert not done.stdout and "error: " in done.stderr


def test_the_files_of_planetoid_are_read_without_running_their_code(imported, tmp_path):
    """The test rows belong to the nodes 4 and 2. Node 3 has no row, as some of CiteSeer."""
    parts = {
        "graph": collections.defaultdict(list, {0: [1, 0], 1: [0], 2: [4], 3: [], 4: [2]}),
        "allx": scipy.sparse.csr_matrix([[1.0, 0], [0, 2]]),
        "tx": scipy.sparse.csr_matrix([[3.0, 4], [5, 0]]),
        "ally": np.array([[1, 0], [0, 1]]),
        "ty": np.array([[0, 1], [1, 0]]),
    }
    for suffix, part in parts.items():
        (tmp_path / f"ind.toy.{suffix}").write_bytes(pickle.dumps(part, 4))
    written(tmp_path / "ind.toy.test.index", [[4], [2]])
    graph = imported("graph_files").read_planetoid(tmp_path / "ind.toy.graph")
    assert (graph.edges, graph.labels) == ([(0, 1), (2, 4)], {0: "0", 1: "1", 2: "0", 4: "1"})
    assert graph.features.to_dense().tolist() == [[1, 0], [0, 2], [5, 0], [0, 0], [3, 4]]

    (tmp_path / "ind.toy.graph").write_bytes(pickle.dumps(print))
    with pytest.raises(ValueError, match="no builtins.print"):
        imported("graph_files").read_planetoid(tmp_path / "ind.toy.graph")


def test_only_bags_of_words_are_normalised(imported, tmp_path):
    files, words = imported("graph_files"), np.zeros((2, 20))
    words[0, 3], words[0, 5], words[1, 0] = 1, 3, 2
    path = written(tmp_path / "toy.content", [("b", *words[1], "y"), ("a", *words[0], "x")])
    scipy.sparse.save_npz(tmp_path / "words.npz", scipy.sparse.csr_array(words[::-1]))
    assert files.read_labels(path, {"a": 0, "b": 1}) == {0: "x", 1: "y"}
    for read in (
        files.read_features(path, {"a": 0, "b": 1}),
        files.read_features(tmp_path / "words.npz", {"1": 0, "0": 1}),
    ):
        assert files.prepared(read).to_dense().tolist() == (words / [[4], [2]]).tolist()
    amounts, measured = np.diag([1.0, 2] * 10), np.eye(40)
    measured[:, 0] = np.arange(1, 41)
    for other in (-words, words + 1, 0 * words, amounts, measured):
        for given in (st.Tensor(other), st.SparseMatrix.from_scipy(scipy.sparse.csr_array(other))):
            assert files.prepared(given).tolist() == other.tolist()
    assert files.prepared(st.Tensor(words), normalize=False).tolist() == words.tolist()


def test_nan_is_no_class_and_mirrored_pairs_have_no_two_kinds(imported, tmp_path):
    files = imported("graph_files")
    np.save(tmp_path / "y.npy", [2, np.nan, 0])
    assert files.read_labels(tmp_path / "y.npy", {"0": 0, "1": 1, "2": 2}) == {0: "2.0", 2: "0.0"}
    with pytest.raises(SystemExit, match="both directions"):
        files.numbered([("u", "i"), ("i", "u")], bipartite=True)


def test_a_header_and_false_triples_are_left_out_and_overlaps_counted(imported, tmp_path, capsys):
    rows = [("Head", "relation", "tail"), ("a", "r", "b", 1), ("a", "r", "c", -1)]
    for name in ("train", "valid", "test"):
        written(tmp_path / f"{name}.txt", rows)
    assert imported("knowledge_graph").read_graph(tmp_path).entities == ["a", "b"]
    assert "1 test triples are also training triples" in capsys.readouterr().err


@pytest.mark.parametrize("flags", [[], ["--euclidean"]])
def test_roth_takes_a_published_split_and_answers_from_its_file(tmp_path, flags):
    """Everyone works with the colleagues of their team, and belongs to it."""
    pairs = [(a, b) for a in range(100) for b in range(100) if a != b and a // 10 == b // 10]
    triples = [(f"p{a}", "works with", f"p{b}") for a, b in pairs]
    triples += [(f"p{a}", "in", f"team{a // 10}") for a in range(1, 100)]
    unseen = [("x", "in", "team0"), ("x", "works with", "y"), ("p1", "works with", "y")]
    written(tmp_path / "train.txt", [x for i, x in enumerate(triples) if i % 20 > 1], "\r\n")
    written(tmp_path / "test.txt", triples[1::20] + unseen)
    assert "valid.txt is missing" in run("knowledge_graph.py", tmp_path, fails=True).stderr

    written(tmp_path / "valid.txt", triples[::20])
    model = tmp_path / "model.safetensors"
    done = run("knowledge_graph.py", tmp_path, *flags, "--save", model)
    assert "triples: 899 for training, 50 validation, 53 test" in done.stderr
    assert "2 test entities have no training triple; they are in 3 test triples" in done.stderr
    assert float(done.stdout.split()[-1]) > 0.9  # hits@10; chance: 0.1

    assert ask("knowledge_graph.py", model, "p55", "in", "?")[0][::2] == ["team5", "known"]
    members = [row[0] for row in ask("knowledge_graph.py", model, "?", "in", "team5")[:5]]
    assert all(re.fullmatch(r"p5\d", name) for name in members)


def test_a_query_lists_ten_new_answers_after_the_known_ones(tmp_path):
    triples = written(tmp_path / "kg", [(f"p{i}", "in", f"town{i % 4}") for i in range(120)])
    model = tmp_path / "model.safetensors"
    run("knowledge_graph.py", triples, "--save", model)
    found = ask("knowledge_graph.py", model, "?", "in", "town0")
    new = [name for name, _, kind in found if kind == "new"]
    assert len(new) == 10 and not {f"p{i}" for i in range(0, 120, 4)} & set(new)
    assert found[0][2] == "known" and len(found) <= 20


def test_only_large_and_dense_graphs_get_the_shorter_training(imported):
    example = imported("knowledge_graph")

    def chosen(entities, triples, **given):
        graph = example.Graph([""] * entities, [], range(2 * triples), [], [])
        return example.epochs_and_rate(graph, example.Settings(**given))

    assert chosen(40_943, 86_835) == chosen(135, 5216) == chosen(10**6, 10**6) == (80, 0.01)
    assert chosen(14_541, 272_115) == (24, 0.004)
    assert chosen(14_541, 272_115, epochs=2) == (2, 0.01)
    assert chosen(14_541, 272_115, lr=0.1) == (24, 0.1)


def test_a_long_name_costs_its_own_length_and_a_short_line_is_refused(imported, tmp_path):
    example, rows = imported("knowledge_graph"), [(i, "r", i + 1) for i in range(2000)]
    path = written(tmp_path / "triples", [*rows, (0, "abstract", "x" * 2000)])
    tracemalloc.start()
    graph = example.read_graph(path)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 5e6  # padded names would take 48 MB
    found = {(graph.entities[a], graph.entities[b]) for a, kind, b in graph.known() if kind == 2}
    assert found == {(str(a), str(b)) for a, _, b in rows}
    with pytest.raises(SystemExit, match="line 2: expected a head"):
        example.read_graph(written(path, [rows[0], ["a r b"]]))


def test_cones_do_not_end_below_their_start_with_several_parents(tmp_path):
    draw = np.random.default_rng(0)
    children = [i for i in range(1, 1500) for _ in range(1 + (draw.random() < 0.2))]
    edges = {(f"n{i}", f"n{draw.integers(i // 6, i // 3 + 1)}") for i in children}
    path = written(tmp_path / "terms.tsv", [("child", "parent"), *sorted(edges)])
    out = run("entailment_cones.py", path, "--epochs", 10).stdout
    start, cones = np.array(re.findall(r"F1 ([\d.]+)", out)[1:], float).reshape(2, 2)
    assert "the transitive closure has the test F1 1.000" in out
    assert cones[0] >= start[0] and cones[1] >= start[1] - 0.01


def test_saved_cones_name_ancestors(tmp_path):
    run("entailment_cones.py", "--save", tmp_path / "cones.safetensors")
    found = [
        name for name, _ in ask("entailment_cones.py", tmp_path / "cones.safetensors", "dog.n.01")
    ]
    assert {"canine.n.02", "carnivore.n.01", "placental.n.01"} <= set(found) and len(found) < 10


@pytest.mark.parametrize("flags", [["--reverse"], ["--columns", "1,0"]])
def test_cones_take_the_options_that_the_reader_advises(tmp_path, flags):
    path = written(tmp_path / "tree.txt", [((child - 1) // 2, child) for child in range(1, 127)])
    assert flags[0] in run("entailment_cones.py", path, fails=True).stderr
    assert "cones: " in run("entailment_cones.py", path, "--epochs", 1, *flags).stdout


@pytest.mark.parametrize(
    ("head", "row", "columns", "delimiter"),
    [
        ("", "{0}\t{1}\t3\n", None, None),
        ("", "{0}::{1}::3\n", "0,2", ":"),
        ("stars,item,user\n", "3,n{1},n{0}\n", "user,item", None),
    ],
)
def test_a_user_and_an_item_may_have_one_name(imported, tmp_path, head, row, columns, delimiter):
    pairs = [(user, 1 + (user + step) % 9) for user in range(1, 10) for step in (0, 1, 8)]
    (tmp_path / "ratings").write_text(head + "".join(row.format(*pair) for pair in pairs))
    found = imported("graph_files").read_edges(
        tmp_path / "ratings", columns, bool(head), True, delimiter=delimiter
    )
    assert sorted((int(a[-1]), int(b[-1])) for a, b in found) == sorted(pairs)


def test_the_baselines_of_links_and_classes_equal_independent_ones(imported):
    nx, metrics = pytest.importorskip("networkx"), pytest.importorskip("sklearn.metrics")
    baselines, club = imported("graph_baselines"), nx.karate_club_graph()
    edges, negatives = list(club.edges)[::4], list(nx.non_edges(club))[::9]
    train = nx.restricted_view(club, [], edges)
    products = np.array([x for *_, x in nx.preferential_attachment(train, edges + negatives)])
    common = np.array([len(list(nx.common_neighbors(train, *pair))) for pair in edges + negatives])
    is_edge = np.arange(len(products)) < len(edges)
    wanted = [metrics.roc_auc_score(is_edge, x) for x in (products, 1000 * common + products)]
    found = baselines.link_baselines(train.edges, edges, negatives)
    assert list(found.values()) == pytest.approx(wanted)

    # On a path, the nearer end wins. No label reaches node 6, so it gets the most frequent class.
    path = [(i, i + 1) for i in range(5)]
    adjacency = st.SparseMatrix.from_edges(path, 8, self_loops=True, normalize="row")
    test = [(1, 0), (2, 0), (3, 1), (4, 1), (6, 1)]
    found = baselines.node_baselines(adjacency, [(0, 0), (5, 1), (7, 1)], test)
    assert found == {"majority class": 0.6, "label propagation": 1.0}


@pytest.mark.parametrize("is_sparse", [False, True])
def test_the_baseline_of_features_equals_a_dense_formula(imported, is_sparse):
    metrics, draw = pytest.importorskip("sklearn.metrics"), np.random.default_rng(0)
    x = draw.random((40, 300)) * (draw.random((40, 300)) < 0.1)
    ring = [(i, (i + 1) % 40) for i in range(40)]
    adjacency = st.SparseMatrix.from_edges(ring, 40, self_loops=True, normalize="row")
    pairs = np.array([(i, (i + step) % 40) for step in (4, 9) for i in range(40)])
    averaged = np.linalg.matrix_power(adjacency.to_dense().numpy(), 2) @ (x - x.mean(axis=0))
    cosines = metrics.pairwise.cosine_similarity(averaged)[tuple(pairs.T)]

    given = st.SparseMatrix.from_scipy(scipy.sparse.csr_array(x)) if is_sparse else st.Tensor(x)
    halves = map(st.IndexTensor, np.split(pairs, 2))
    found = imported("graph_baselines").feature_baseline(adjacency, given, *halves)
    assert found == pytest.approx(metrics.roc_auc_score(np.arange(80) < 40, cosines))


def test_the_closure_ranks_implied_ancestors_first_and_others_by_common_neighbours(imported):
    """All nodes share the top with x. Of these, a has a higher degree than b, and three tie."""
    edges = [("a", "top"), ("b", "top"), ("a1", "a"), ("a2", "a"), ("b1", "b"), ("x", "top")]
    train, test = map(st.Hierarchy.from_edges, (edges, [("a1", "top"), ("x", "b")]))
    whole, rest = imported("graph_baselines").closure_baseline(train, test)
    assert (whole.mean_rank, whole.map, whole.pairs) == (2.25, pytest.approx((1 + 1 / 3.5) / 2), 2)
    assert (rest.mean_rank, rest.pairs) == (3.5, 1)


def test_the_recommender_finds_the_items_of_a_user_s_group(tmp_path):
    """Each group of users has 20 of 200 items, so popularity recalls about a twentieth."""
    draw = np.random.default_rng(0)
    pairs = [(u, u % 10 * 20 + i) for u in range(200) for i in draw.permutation(20)[:14]]
    out = run("recommender.py", written(tmp_path / "ratings", pairs), "--no-header").stdout
    found = {name: float(x) for name, x in re.findall(r"(.+): recall@10 (\S+)", out)}
    assert found.pop("popularity") < 0.15 and len(found) == 3 and min(found.values()) > 0.8


def test_recall_counts_the_held_out_items_among_the_ten_best_unseen_ones(imported):
    """Item i has the place i + 1, less one for the known item 0."""
    held_out = np.array([(0, i) for i in range(6, 14)] + [(1, 10)])
    recall = imported("recommender").recall
    found = recall(lambda users: -np.tile(np.arange(20.0), (len(users), 1)), held_out, [[0, 0]])
    assert found == pytest.approx((5 / 8 + 0) / 2)
