"""Input that embeddings, search and the view could get wrong silently."""

import copy
import csv
import json
import os
import random
import re
import shutil
import subprocess
import sys

import numpy as np
import pytest
from cli_walk import run

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding
from spiraltorch.search import Index

LONG = os.environ.get("SPIRALTORCH_LONG_TESTS") == "1"


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def random_parents(count):
    rng = random.Random(0)
    return [-1] + [rng.randrange(i) for i in range(1, count)]


def fitted(hierarchy, **options):
    embedding = HierarchyEmbedding(**{"dim": 3, "epochs": 10, "burn_in": 0} | options)
    embedding.fit(hierarchy)
    return embedding


def page_data(page):
    return json.loads(re.search(r'<script id="data"[^>]*>(.*?)</script>', page, re.S)[1])


IDS = random.Random(0).sample(range(1, 21), 20)
NUMBERED = [[k + 1, i, i // 2 or "", f"about {i}"] for k, i in enumerate(IDS)]
BINARY_TREE = Hierarchy.from_edges([(str(i), str(i // 2)) for i in range(2, 21)])


def assert_joined_by_id(page):
    data = page_data(page)
    assert data["cells"]["text"] == [f"about {name}" for name in data["names"]]


@pytest.mark.parametrize(
    "header, options",
    [
        ("sort_order,id,parent_id,note", []),
        ("sort_order,id,parent_id,note", ["--columns", "id,parent_id"]),
        ("id,part,assembly,note", ["--columns", "part,assembly"]),
        ("", ["--columns", "1,2", "--no-header"]),
    ],
)
def test_the_view_joins_by_the_column_that_was_read_as_the_id(header, options, tmp_path):
    lines = [header, *(",".join(map(str, row)) for row in NUMBERED)]
    (tmp_path / "t.csv").write_text("\n".join(lines).lstrip())
    done = run("view", "t.csv", "--text", "3", *options)
    assert done.code == 0, done.err
    assert_joined_by_id((tmp_path / "t.html").read_text(encoding="utf-8"))


def test_the_view_joins_another_table_by_its_ids_or_warns(tmp_path):
    def page(header, shown):
        rows = "".join(f"{row[0]},{row[1]},{row[3]}\n" for row in NUMBERED)
        (tmp_path / "t.csv").write_text(f"{header}\n{rows}")
        return shown.view_html(table="t.csv", text="note")

    for shown in (BINARY_TREE, fitted(BINARY_TREE)):
        assert_joined_by_id(page("position,id,note", shown))
        assert_joined_by_id(page(",code,note", shown))
        with pytest.warns(RuntimeWarning, match="'left' and 'right' both name nodes"):
            page("left,right,note", shown)


def test_the_view_of_a_table_with_thousands_of_columns(tmp_path):
    """Joining the cells to the left of each cell into a path would take hours."""
    cells = ",".join(f"{j / 7:.3f}" for j in range(3000))
    header = "id,note," + ",".join(f"s{j}" for j in range(3000))
    (tmp_path / "t.csv").write_text(header + "".join(f"\n{i},about {i},{cells}" for i in IDS))
    assert_joined_by_id(BINARY_TREE.view_html(table="t.csv", text="note"))


@pytest.mark.skipif(shutil.which("node") is None, reason="Node.js is not installed")
@pytest.mark.parametrize("dtype", ["float32", "float64"])
@pytest.mark.parametrize("dim", [2, 5])
def test_the_page_has_the_distances_of_the_coordinates(dim, dtype, tmp_path):
    h = Hierarchy.from_parents(random_parents(300))
    e = fitted(h, dim=dim, dtype=dtype, goal="distances", curvature=-0.25)
    page = e.view_html(h)
    scripts = page[page.rindex("<script>") + 8 : page.rindex("</script>")]
    (tmp_path / "page.js").write_text(
        f"""const vm = require("vm");
        try {{ vm.runInThisContext({json.dumps(scripts)}); }} catch {{}}  // the end needs a DOM
        const g = vm.runInThisContext("load")({json.dumps(page_data(page))});
        const shown = (c, k) => [c, g.parent[k], g.metric.between(c, g.parent[k])];
        console.log(JSON.stringify(Array.from(g.child, shown)));""",
        encoding="utf-8",
    )
    printed = subprocess.run(["node", "page.js"], capture_output=True, check=True).stdout
    child, parent, shown = np.array(json.loads(printed)).T
    u, v = (e.numpy()[rows.astype(int)] / 2 for rows in (child, parent))
    gaps = (1 - (u * u).sum(1)) * (1 - (v * v).sum(1))
    assert len(shown) == 299
    assert shown == pytest.approx(2 * np.arccosh(1 + 2 * ((u - v) ** 2).sum(1) / gaps), abs=2e-3)


def test_resume_compares_the_edges():
    edges = [("a", "r"), ("b", "r"), ("c", "a"), ("d", "b"), ("d", "a")]
    e = HierarchyEmbedding(dim=3, epochs=20, burn_in=0)
    e.fit(Hierarchy.from_edges(edges), lambda progress: progress.epoch < 10)
    e.save("first")
    HierarchyEmbedding.load("first").save("second")
    for one in (e, copy.deepcopy(e), HierarchyEmbedding.load("second")):
        with pytest.raises(st.InvalidArgument, match="other edges"):
            one.resume(Hierarchy.from_edges([*edges[:4], ("d", "c")]))
        assert one.epochs_done == 10
        assert one.resume(Hierarchy.from_edges([*edges[:3], edges[4], edges[3]]))


def test_resume_compares_weights_where_they_are_lengths():
    short, long = (Hierarchy.from_edges([("a", "r", w), ("b", "r", 1)]) for w in (1, 2))
    assert fitted(short).resume(long)
    with pytest.raises(st.InvalidArgument, match="other edges"):
        fitted(short, goal="distances").resume(long)


def test_epochs_that_overflow_are_refused():
    e = HierarchyEmbedding(dim=3, epochs=sys.maxsize)
    with pytest.raises(st.InvalidArgument, match="epochs: got"):
        e.fit(BINARY_TREE)
    assert not e.is_fitted


@pytest.mark.parametrize("manifold", ["poincare", "euclidean"])
def test_a_distance_does_not_read_the_whole_table(manifold):
    """If it did, these would read 200 GB."""
    points = np.random.default_rng(0).normal(0, 0.02, (20_000, 128)).astype("float32")
    e = HierarchyEmbedding.from_points([str(i) for i in range(20_000)], points, manifold)
    x = points.astype("float64")
    wanted = np.linalg.norm(x - x[0], axis=1)
    if manifold == "poincare":
        gaps = 1 - (x * x).sum(1)
        wanted = 2 * np.arcsinh(wanted / np.sqrt(gaps * gaps[0]))
    np.testing.assert_allclose([e.distance("0", name) for name in e.names], wanted, rtol=1e-12)


def test_a_closure_is_counted_before_it_is_made():
    chain = [(str(i), str(i - 1)) for i in range(1, 40_000)]
    events = []
    with st.ProgressScope(events.append), pytest.raises(st.OutOfMemory) as refusal:
        Hierarchy.from_edges([*chain, ("5", "2")]).closure()
    assert f"got {31_624 * 31_623 // 2} for the first 31624 of" in str(refusal.value)
    assert not events


def test_collapsing_cycles_keeps_synonyms_and_weights(tmp_path):
    terms = (
        "id: X:1\nname: animal",
        'id: X:2\nname: dog\nsynonym: "hound" EXACT []\nis_a: X:1',
        "id: X:3\nname: p\nis_a: X:1\nis_a: X:4",
        'id: X:4\nname: q\nsynonym: "queue" EXACT []\nis_a: X:1\nis_a: X:3',
    )
    (tmp_path / "o.obo").write_text(
        "format-version: 1.2\n" + "".join(f"\n[Term]\n{t}\n" for t in terms)
    )
    merged = Hierarchy.read("o.obo").without_cycles("collapse")
    assert merged.index("hound") == merged.index("dog") and merged.index("queue") == merged.index(
        "p"
    )
    assert [weight for _, _, weight in merged.edges] == [1, 1]


def test_dot_has_exponents_in_quotes_and_reads_them_without(tmp_path):
    Hierarchy.from_edges([("a", "b", 1e-4), ("c", "b", 1e22)]).write("w.dot")
    text = (tmp_path / "w.dot").read_text()
    assert re.findall("weight=(.*)]", text) == ['"1e-04"', '"1e+22"']  # DOT's numerals have none
    (tmp_path / "w.dot").write_text(re.sub('weight="(.*)"', r"weight=\1", text))
    assert [weight for _, _, weight in Hierarchy.read("w.dot").edges] == [1e-4, 1e22]


@pytest.mark.parametrize("delimiter", [" ", ","])
@pytest.mark.parametrize("form", ["%.18e", "%.3f"])
def test_rows_of_numbers_are_coordinates(form, delimiter):
    points = np.arange(12).reshape(4, 3) / 40
    np.savetxt("points.txt", points, form, delimiter)
    for names, wanted in ((list("abcd"), list("abcd")), (None, list("0123"))):
        e = HierarchyEmbedding.read_points("points.txt", names)
        assert e.names == wanted and np.array_equal(e.numpy(), points)


def test_numbers_that_are_names(tmp_path):
    (tmp_path / "ids.txt").write_text("7 0.1 0.2\n0 0.3 0.4\n")
    assert HierarchyEmbedding.read_points("ids.txt").names == ["7", "0"]
    assert HierarchyEmbedding.read_points("ids.txt", ["a", "b"]).dim == 2
    (tmp_path / "codes.txt").write_text("1.1 0.1 0.2\n1.10 0.3 0.4\n")
    with pytest.warns(RuntimeWarning, match="is read as names"):
        assert HierarchyEmbedding.read_points("codes.txt").names == ["1.1", "1.10"]


def test_a_table_of_points_keeps_its_labels(tmp_path):
    table = 'id,label,x0,x1\n1,"Dogs, all",0.5,0\n2,Cats,0,0.25\n'
    (tmp_path / "in.csv").write_text(table)
    e = HierarchyEmbedding.read_points("in.csv")
    assert e.labels == ["Dogs, all", "Cats"] and e.index("Cats") == 1
    e.export_table("out.csv")
    assert (tmp_path / "out.csv").read_text() == table
    (tmp_path / "in.csv").write_text(table + "3,Birds,0.1\n")
    with pytest.raises(st.FormatError, match=r"line 4.*3 cells"):
        HierarchyEmbedding.read_points("in.csv")


def test_guarded_tables_have_no_formula_where_semicolons_separate_cells(tmp_path):
    (tmp_path / "in.csv").write_text("id,label,x0\na;=1+1;,b;@A1,0.5\n")
    e = HierarchyEmbedding.read_points("in.csv")
    h = Hierarchy.from_edges([("a", "b;=1+1;")])
    for write in (e.export_csv, e.export_table, h.write):
        write("out.csv", guard_formulas=True)
        rows = csv.reader((tmp_path / "out.csv").read_text().splitlines(), delimiter=";")
        assert not [cell for row in rows for cell in row if cell.startswith(("=", "@"))]


MASK = [False, False, False, True, True, False]


@pytest.mark.parametrize(
    "rows",
    [MASK, tuple(MASK), np.array(MASK), list(np.array(MASK)), st.Tensor(6, 1, MASK) > 0]
    + [[3, 4, -1], np.array([3, -1, 4]), np.array([[4, 3, -1, -1]])],
    ids=repr,
)
def test_rows_as_a_mask_or_with_missing_results(rows):
    index = Index(np.arange(6).reshape(6, 1) / 10)
    assert index.nearest([[0.5]], 3, rows=rows)[0].tolist() == [[4, 3, -1]]
    assert [name for name, _ in index.within(0, 9.0, rows=rows)] == ["3", "4"]


def test_wrong_rows_are_refused_and_an_empty_mask_finds_nothing():
    index = Index(np.zeros((6, 1)))
    assert index.nearest(0, rows=[False] * 6) == []
    with pytest.raises(st.InvalidArgument, match="each of the 6 points"):
        index.nearest(0, rows=MASK[:5])
    with pytest.raises(st.OutOfRange, match="got -2"):
        index.nearest(0, rows=[-2, 1])


def test_a_query_off_the_hyperboloid_is_refused():
    e = HierarchyEmbedding.from_points(["a", "b"], [[1, 0, 0], [1.25, 0.75, 0]], "lorentz")
    assert e.nearest(st.Tensor([[1.25, 0.75, 0]]), 1) == [("b", pytest.approx(0, abs=1e-6))]
    with pytest.raises(st.InvalidArgument, match="off the hyperboloid"):
        e.nearest(st.Tensor([[0.75, 0, 1.25]]), 1)


@pytest.mark.parametrize("known, other", [("caf\u00e9", "cafe\u0301"), ("cafe\u0301", "caf\u00e9")])
def test_a_name_in_another_unicode_form_is_the_same_node(known, other):
    e = fitted(Hierarchy.from_edges([(known, "food"), ("tea", "food")]))
    with pytest.raises(st.InvalidArgument, match="another Unicode form"):
        e.add(other, ["food"])
    assert e.extend(Hierarchy.from_edges([("mocha", other)]), add=True).added == ["mocha"]
    growth = e.extend(Hierarchy.from_edges([(other, "food"), ("tea", "food")]))
    assert (growth.added, growth.removed, growth.moved) == ([], ["mocha"], [])


def test_new_edges_are_added_by_names_and_labels():
    with open("t.csv", "w") as table:
        table.write("id,parent_id,name\n1,,All\n2,1,Dogs\n3,1,Cats\n")
    e = fitted(Hierarchy.read("t.csv"))
    e.save("file", hierarchy=False)
    loaded = HierarchyEmbedding.load("file")
    more = Hierarchy.from_edges([("pug", "Dogs"), ("3", "1")])
    with pytest.raises(st.InvalidArgument, match="lacks its hierarchy"):
        loaded.extend(more, "all", add=True)
    for one in (e, loaded):
        growth = one.extend(more, add=True)
        assert (growth.added, growth.removed, growth.moved) == (["pug"], [], [])
        assert one.labels == ["All", "Dogs", "Cats", "pug"]
    assert e.hierarchy.edges == [(1, 0, 1), (2, 0, 1), (3, 1, 1)] and loaded.hierarchy is None


def test_many_new_nodes_find_their_ancestors():
    """From the eighth new node on, an index finds the nodes around each."""
    parents = random_parents(22_000 if LONG else 1100)
    e = fitted(Hierarchy.from_parents(parents[: len(parents) * 10 // 11]), dim=10, epochs=60)
    before = e.evaluate(e.hierarchy).map
    whole = Hierarchy.from_parents(parents)
    assert not e.extend(whole).moved
    assert e.evaluate(whole).map > before - 0.03  # a tenth of misplaced nodes would cost 0.08


def test_new_edges_find_nodes_that_share_a_label(tmp_path):
    def read(text):
        (tmp_path / "paths.txt").write_text(text)
        return Hierarchy.read("paths.txt")

    paths = "Food > Drinks > Other\nFood > Snacks > Other\n"
    e = fitted(read(paths))
    with pytest.raises(st.OutOfRange, match="a label that several nodes have"):
        e.extend(Hierarchy.from_edges([("Mate", "Other")]), add=True)
    more = "Food > Drinks > Other > Mate\nFood > Drinks > Tea\n"
    assert e.extend(read(more), add=True).added == ["Mate", "Tea"]
    whole = read(paths + more)
    assert e.names == whole.nodes and sorted(e.hierarchy.edges) == sorted(whole.edges)


def test_a_loaded_embedding_of_distances_trains_again_without_a_warning():
    e = HierarchyEmbedding(dim=3, epochs=2, goal="distances")
    e.fit(BINARY_TREE)
    e.save("e")
    again = HierarchyEmbedding.load("e")
    again.fit(BINARY_TREE)
    assert np.array_equal(again.numpy(), e.numpy())


@pytest.mark.parametrize("header", ["node,0,1", "0,1,2"])
def test_a_first_line_that_may_be_a_header_of_pandas_is_refused(header, tmp_path):
    (tmp_path / "p.csv").write_text(f"{header}\n7,0.5,0.25\n")
    with pytest.raises(ValueError, match="may be a header or a point"):
        HierarchyEmbedding.read_points("p.csv", manifold="euclidean")
    (tmp_path / "p.csv").write_text(f"name,x,y\n{header}\n7,0.5,0.25\n")
    assert len(HierarchyEmbedding.read_points("p.csv", manifold="euclidean")) == 2


def test_exported_names_read_back_or_warn():
    names, points = ["\ufeffa", "b\rc"], [[0.5, 0.0], [0.0, 0.5]]
    HierarchyEmbedding.from_points(names, points).export_csv("p.csv")
    assert HierarchyEmbedding.read_points("p.csv").names == names
    with pytest.warns(RuntimeWarning, match="carriage return"):
        HierarchyEmbedding.from_points(["a", "b\r\nc"], points).export_csv("p.csv")


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("method", ["evaluate", "evaluate_links", "evaluate_distances"])
def test_an_evaluation_without_pairs_warns(method):
    cycle = Hierarchy.from_edges([("a", "b"), ("b", "a")])
    without_edges = cycle.without_cycles("collapse")
    embedding = Hierarchy.from_edges([("a", "root"), ("b", "root")]).embed(epochs=1)
    with pytest.warns(RuntimeWarning, match="^there are no .* to evaluate"):
        assert getattr(embedding, method)(without_edges).pairs == 0


def test_ids_and_labels_without_a_header_give_a_warning(tmp_path):
    path, rows = tmp_path / "points.tsv", "1\tShop\t0.0\t0.25\n10\tChairs\t0.5\t0.0\n"
    path.write_text(rows)
    with pytest.warns(st.DataWarning, match="read as one name"):
        HierarchyEmbedding.read_points(path)
    assert HierarchyEmbedding.read_points(path, names=["a", "b"]).names == ["a", "b"]
    path.write_text("id\tlabel\tx0\tx1\n" + rows)
    assert HierarchyEmbedding.read_points(path).names == ["1", "10"]
