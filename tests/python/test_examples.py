"""The examples run; their figures are taken by hand and stand in their headers."""

import gzip
import importlib.util
import math
import os
import sqlite3
import subprocess
import sys

import pytest

from spiraltorch.embed import Hierarchy


def run(root, name, *arguments):
    out = subprocess.run(
        [sys.executable, root / "examples" / name, *arguments],
        capture_output=True,
        text=True,
        check=True,
        env=os.environ | {"PYTHONHASHSEED": "0"},
    )
    return out.stdout


def percent(line):
    return float(line.split(":")[1].split("%")[0])


def test_digits_are_read_by_both_heads(root):
    pytest.importorskip("sklearn", reason="scikit-learn is not installed")
    first, second, baseline = run(root, "digits.py", "1").splitlines()
    assert min(map(percent, (first, second, baseline))) >= 96.5


def test_links_of_mammals_are_found_in_the_ball(root):
    ball, flat, baseline = run(root, "mammals_links.py", "6").splitlines()
    assert baseline.startswith("without a model") and float(baseline.split()[-1]) > 0.7
    rank = [float(line.split("mean rank ")[1].split(",")[0]) for line in (ball, flat)]
    assert rank[0] < 0.6 * rank[1] and rank[0] < 150


def test_a_graph_network_predicts_links_and_classifies_mammals(root):
    _, links, nodes = run(root, "graph_network.py", "--epochs", "60").splitlines()
    assert float(links.split()[3]) > 0.85  # chance is 0.5
    assert float(nodes.split()[2]) > 0.8  # of five classes


@pytest.mark.parametrize(
    ("head", "row", "flags"),
    [
        ("# two cliques\n", "{}  {}\n", []),
        ("Two cliques\n\nsource;kind;target\n", " {} ;knows;{}\n", ["--columns", "source,target"]),
    ],
)
def test_a_graph_network_reads_edges_features_and_labels(root, tmp_path, head, row, flags):
    cliques = [(a, b) for a in range(40) for b in range(40) if a // 20 == b // 20]
    edges = head + "".join(row.format(a, b) for a, b in cliques)
    (tmp_path / "edges.gz").write_bytes(gzip.compress(edges.encode()))
    (tmp_path / "labels").write_text(
        "node,class\n" + "".join(f"{a},c{a // 20}\n" for a in range(41))
    )
    (tmp_path / "features").write_text("".join(f"{a}\t{a // 20 - 0.5}\t0.1\n" for a in range(40)))
    files = ["--labels", tmp_path / "labels", "--features", tmp_path / "features"]
    out = run(root, "graph_network.py", tmp_path / "edges.gz", *files, *flags, "--epochs", "40")
    assert "common neighbours 1.000" in out and "label propagation 1.000)" in out
    assert [line.partition(" (without")[0] for line in out.splitlines()[1:]] == [
        "40 self-loops are left out. For two kinds of node, pass --bipartite.",
        "40 nodes, 380 edges",
        "features: features for 40 of 40 nodes, in 40 lines",
        "labels: labels for 40 of 40 nodes, in 42 lines",
        "links: ROC AUC 1.000",
        "nodes: accuracy 1.000 in 2 classes",
    ]


@pytest.mark.parametrize(
    ("head", "row", "advice"),
    [("", "{},knows,{}\n", "--columns 0,2"), ("citing cited\n", "{} {}\n", None)],
)
def test_a_graph_network_misreads_no_table(root, tmp_path, head, row, advice):
    ring = "".join(row.format(f"n{i}", f"n{(i + step) % 30}") for i in range(30) for step in (1, 2))
    (tmp_path / "edges").write_text(head + ring)
    words = [
        sys.executable,
        root / "examples/graph_network.py",
        tmp_path / "edges",
        "--epochs",
        "1",
    ]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert advice in done.stderr if advice else "30 nodes, 60 edges" in done.stdout


@pytest.mark.parametrize(
    ("head", "row", "labels", "advice"),
    [
        (",source,target\n", "{0},{1},{2}\n", "", "--columns 1,2"),
        ("", "{1} {2} {{'weight': 2, 'kind': 'x'}}\n", "", "share no node"),
        ("Gene1 Gene2\n", "g{1} g{2}\n", "", "--header"),
        ("30 60\n", "{1} {2}\n", "", "--header"),
        ("", "{1},{2}\n", ",node,class\n0,5,a\n1,7,b\n", "both name nodes"),
    ],
)
def test_the_graph_example_refuses_ambiguous_files(root, tmp_path, head, row, labels, advice):
    ring = [(i, (i + step) % 30) for i in range(30) for step in (1, 2)]
    (tmp_path / "edges").write_text(head + "".join(row.format(i, *e) for i, e in enumerate(ring)))
    (tmp_path / "labels").write_text(labels)
    words = [sys.executable, root / "examples/graph_network.py", tmp_path / "edges"]
    words += ["--labels", tmp_path / "labels"]
    assert advice in subprocess.run(words, capture_output=True, text=True, check=False).stderr


def test_wrong_targets_are_left_out(root):
    pytest.importorskip("sklearn", reason="scikit-learn is not installed")
    lines = run(root, "wrong_targets.py", "1").splitlines()
    rows = {line[:25]: [float(x) for x in line[25:].split()] for line in lines if "%" in line}
    plain, schedule, *_ = rows["10 % wrong, 20 % left out"]
    assert plain > 1.3 and schedule < 0.85
    plain, schedule, *_ = rows["40 % wrong, 40 % left out"]
    assert schedule > max(plain, 0.92)


def test_a_line_passes_failed_readings_by(root, tmp_path):
    path = tmp_path / "line.svg"
    every, kept = run(root, "failing_sensor.py", path).splitlines()
    assert every == "all samples: 1.9·volts - 0.6"
    assert kept == "with the roundtable: 3.0·volts - 1.0"
    assert path.read_text(encoding="utf-8").count("<circle") == 200


def test_a_language_model_learns_with_and_without_a_projector(root, tmp_path):
    path = tmp_path / "loss.svg"
    lines = run(root, "language_model.py", path, "3").splitlines()
    # The frequencies of the letters alone give 3.0.
    assert len(lines) == 2 and all(float(line.split("loss ")[1][:4]) < 2.7 for line in lines)
    assert path.read_text(encoding="utf-8").count("<polyline") == 2


def test_a_u_net_tells_discs_from_squares(root):
    lines = run(root, "segmentation.py").splitlines()
    net, pixels = ([float(word.rstrip(",")) for word in x.split() if "." in word] for x in lines)
    # One pixel shows only whether it is background, so the two shapes' IoU add up to at most 1.
    assert max(pixels) < 2 / 3 and min(net) > 0.75


def test_a_tree_has_room_in_the_hyperbolic_plane_alone(root):
    flat, hyperbolic = run(root, "room_for_trees.py").splitlines()
    # A honeycomb has 1 + 3 + 6 + 9 + 12 + 15 + 18 places within six steps.
    assert flat == "flat plane: 190 nodes, 64 places"
    assert hyperbolic == "hyperbolic plane: 190 nodes, 190 places"


def test_points_help_where_answers_follow_the_tree(root):
    few, new, baseline = run(root, "breeds.py", "5").splitlines()[-3:]
    assert float(baseline.split()[-2]) > 0.9
    eats, eats_blind, name, name_blind = map(float, few.split()[-4:])
    assert eats > eats_blind + 0.05 and name < name_blind - 0.2
    eats, eats_blind, *_ = map(float, new.split()[-4:])
    assert eats > 0.9 and eats_blind < 0.6


@pytest.fixture
def ontology(tmp_path):
    """A database of GO's form: 156 terms in three levels, each leaf below two of the middle."""
    file = tmp_path / "GO.sqlite"
    database = sqlite3.connect(file)
    database.execute("CREATE TABLE go_term (_id INTEGER, go_id TEXT, term TEXT, ontology TEXT)")
    database.execute(
        "CREATE TABLE go_bp_parents (_id INTEGER, _parent_id INTEGER, relationship_type TEXT)"
    )
    names = {1: "all", 2: "biological_process", 3: "metabolic process", 4: "localization"}
    names |= {i: f"process {i}" for i in range(5, 158)}
    terms = [(i, f"GO:{i:07}", n, "universal" if i == 1 else "BP") for i, n in names.items()]
    database.executemany("INSERT INTO go_term VALUES (?, ?, ?, ?)", terms)
    middle, leaves = range(5, 15), range(15, 158)
    rows = [(2, 1, "isa"), (3, 2, "isa"), (4, 2, "isa"), (4, 3, "part of")]
    rows += [(i, 3 + i % 2, "isa") for i in middle]
    rows += [(i, 5 + (i + k) % 10, "isa") for i in leaves for k in (0, 2)]
    database.executemany("INSERT INTO go_bp_parents VALUES (?, ?, ?)", rows)
    database.commit()
    database.close()
    return file


def test_links_of_the_gene_ontology_are_found_in_the_ball(root, ontology):
    lines = run(root, "gene_ontology.py", ontology, "--dim", "9").splitlines()
    counts, baseline, ball, focused, flat = lines
    assert baseline.startswith("without a model") and all("not implied" in x for x in lines[1:])
    assert all(", 9 dimensions: " in line for line in (ball, focused, flat))
    # 156 terms: 2 + 10 + 2·143 edges; pairs 2 + 2·10 + 4·143 = 594, of which 59 are held out.
    assert counts == "156 terms, 298 is-a edges, depth 3; 535 pairs shown, 59 held out"
    precision = [float(line.split("MAP ")[1][:5]) for line in (ball, focused, flat)]
    assert precision[0] > 0.5 > precision[2] and precision[1] > 0.5


def test_steps_for_the_gene_ontology_are_tried_below_a_term(root, ontology):
    first, *rows = run(root, "gene_ontology.py", ontology, "--tune", "--epochs", "1").splitlines()
    # Five middle terms of even number, their 72 leaves of odd number: 5·1 + 72·3 pairs.
    assert first == "below metabolic process: 78 terms, 221 pairs" and len(rows) == 14


def test_points_of_others_are_ranked_as_they_are(root, monkeypatch):
    monkeypatch.syspath_prepend(root / "examples")
    spec = importlib.util.spec_from_file_location("go", root / "examples" / "gene_ontology.py")
    example = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(example)
    hierarchy = Hierarchy.from_edges([("a", "top"), ("b", "top"), ("c", "a")])
    places = {"top": 0.2, "a": 0.3, "b": 0.1, "c": 0.5}
    points = {name: [x] + [0.0] * 9 for name, x in places.items()}
    embedding = example.with_points(hierarchy, points)
    assert embedding.distance("top", "c") == pytest.approx(2 * (math.atanh(0.5) - math.atanh(0.2)))
    # From c: a, top, b. Only for c is another (top, not linked by these edges) ranked, behind a.
    test = Hierarchy.from_edges([("c", "top")])
    result = embedding.evaluate_links(hierarchy, test)
    assert (result.mean_rank, result.map, result.pairs) == (1.0, 1.0, 1)
    points["b"][0] = 0.4  # now b is nearer to c than top is
    result = example.with_points(hierarchy, points).evaluate_links(hierarchy, test)
    assert (result.mean_rank, result.map) == (2.0, 0.5)


def test_roth_ranks_held_out_ancestors_of_mammals(root):
    assert (
        float(run(root, "knowledge_graph.py", "--epochs", "10").split()[1][:-1]) > 0.3
    )  # chance: 0.007


def test_roth_reads_a_file_of_triples(root, tmp_path):
    teams = [(a, b) for a in range(200) for b in range(200) if a != b and a // 10 == b // 10]
    (tmp_path / "triples").write_text("".join(f"no. {a}\tplays with\tno. {b}\n" for a, b in teams))
    out = run(root, "knowledge_graph.py", tmp_path / "triples", "--epochs", "30")
    assert float(out.split()[-1]) > 0.9  # hits@10; chance: 0.05


def test_entailment_cones_improve_on_their_start(root):
    lines = run(root, "entailment_cones.py").splitlines()
    closure, start, cones = (float(x.split()[-1]) for x in lines)
    assert closure == 1
    assert cones > max(start + 0.02, 0.9)
