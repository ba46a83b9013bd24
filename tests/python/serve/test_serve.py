"""The JSON API gives the results of the library, from every kind of file."""

import networkx as nx
import pytest
from serve_client import EXAMPLES, SHOP, get, post, send, train

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import SemanticIndex
from spiraltorch.serve import Server

TREE = Hierarchy.read(SHOP)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("models")
    train(folder / "classifier")
    embedding = HierarchyEmbedding(dim=3, epochs=12, burn_in=1)
    embedding.fit(TREE)
    embedding.save(folder / "embedding")
    embedding.save(folder / "bare", hierarchy=False)
    SemanticIndex(TREE).save(folder / "index")
    return folder


@pytest.fixture(scope="module")
def server(folder):
    with Server(folder / "classifier", folder / "embedding", port=0) as running:
        yield running


def names(reply):
    assert reply.status == 200, reply.body
    return [node["name"] for node in reply.json["nodes"]]


def test_relatives_are_those_of_networkx(mammals):
    tree = Hierarchy.read(mammals)
    graph = nx.DiGraph((tree.nodes[parent], tree.nodes[child]) for child, parent, *_ in tree.edges)
    with Server(mammals, port=0) as server:
        for node in tree.nodes[::97]:
            expected = {
                "/parents": graph.predecessors(node),
                "/children": graph.successors(node),
                "/ancestors": nx.ancestors(graph, node),
                "/descendants": nx.descendants(graph, node),
            }
            for path, nodes in expected.items():
                assert sorted(names(get(server, path, node=node, limit=2000))) == sorted(nodes)
        pages = [get(server, "/descendants", node="mammal.n.01", offset=n) for n in (0, 1000, 5000)]
        assert [len(names(page)) for page in pages] == [1000, 181, 0]
        assert {page.json["total"] for page in pages} == {1181}
        assert names(pages[0]) + names(pages[1]) == tree.descendants("mammal.n.01")


def test_a_node_by_id_label_and_path(server):
    expected = {"name": "11", "label": "Chairs", "path": "Shop > Furniture > Chairs"}
    for node in ("11", "Chairs", "Furniture>Chairs"):
        assert get(server, "/node", node=node).json == expected | {"definition": ""}
    typo, ambiguous = (get(server, "/node", node=node) for node in ("Chiars", "Accessories"))
    assert typo.status == 404 and "did you mean" in typo.json["error"]
    assert ambiguous.status == 404 and "Cameras" in ambiguous.json["error"]


def test_exact_queries(server):
    assert names(get(server, "/roots")) == ["1"]
    assert names(get(server, "/path", node="13")) == ["1", "10", "11", "13"]
    assert names(get(server, "/siblings", node="11")) == ["12"]
    assert names(get(server, "/common", a="13", b="12")) == ["10"]
    assert get(server, "/is-ancestor", a="10", b="13").json == {"is_ancestor": True}
    assert get(server, "/is-ancestor", a="13", b="10").json == {"is_ancestor": False}
    assert get(server, "/distance", a="13", b="12").json == {"distance": 3}
    assert get(server, "/similarity", a="13", b="12").json == {"similarity": 2 * 2 / (4 + 3)}
    assert get(server, "/similarity", a="13", b="12", method="path").json == {"similarity": 1 / 4}
    assert names(get(server, "/find", text="camras", k=1)) == ["23"]


def ranking(body, score="score"):
    return [(node["name"], node[score]) for node in body["nodes"]]


def test_rankings_are_the_librarys(server, folder):
    similar = get(server, "/similar", node="13", k=3, method="jaccard").json
    assert ranking(similar) == TREE.most_similar("13", 3, method="jaccard")
    nearest = HierarchyEmbedding.load(folder / "embedding").nearest("13", 4)
    assert ranking(get(server, "/nearest", node="Office chairs", k=4).json, "distance") == nearest
    index = SemanticIndex(TREE)
    for path, query in (("/search", index.search), ("/suggest", index.suggest_parents)):
        one = get(server, path, text="Garden chairs", k=3).json
        assert ranking(one) == query("Garden chairs", k=3)
        assert post(server, path, text="Garden chairs", k=3).json == one
        batch = post(server, f"{path}/batch", texts=[" ", "Garden chairs", ""], k=3).json
        assert batch == {"results": [{"nodes": []}, one, {"nodes": []}]}


def test_classification_is_the_librarys(server, folder):
    classifier = PathClassifier.load(folder / "classifier")
    texts = [*EXAMPLES, "seat cable", "", "ünknown\0"]
    fields = ("path", "labels", "confidence", "confidences", "complete", "calibrated")

    def expected(*answers):
        rows = [{name: getattr(one, name) for name in fields} for one in answers]
        rows = [{k: list(v) if isinstance(v, tuple) else v for k, v in r.items()} for r in rows]
        return {"predictions": [row | {"node": (row["path"] or [None])[-1]} for row in rows]}

    for options in ({}, {"threshold": 0.9}):
        results = [expected(classifier.predict(text, **options)) for text in texts]
        assert [get(server, "/classify", text=text, **options).json for text in texts] == results
        assert post(server, "/classify/batch", texts=texts, **options).json == {"results": results}
    assert [result["predictions"][0]["node"] for result in results[:4]] == [*EXAMPLES.values()]
    top = classifier.top("seat cable", 3)
    assert post(server, "/classify", text="seat cable", k=3).json == expected(*top)
    least = top[1].confidence
    assert post(server, "/classify", text="seat cable", k=3, threshold=least).json == expected(
        *top[:2]
    )
    assert post(server, "/classify/batch", texts=[]).json == {"results": []}


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("/node", "node: got nothing"),
        ("/node?node=1&node=10", "several values"),
        ("/node?node=%ff", "expected UTF-8"),
        ("/node?nod=1", "unknown parameter, expected 'node'"),
        ("/similar?node=1&k=0", "k: got 0, expected 1 to 100"),
        ("/similar?node=1&k=1.5", "type integer"),
        ("/similar?node=1&k=many", "type integer"),
        ("/similar?node=1&method=cosine", "wu_palmer"),
        ("/classify?text=a&threshold=2", "expected 0 to 1"),
    ],
)
def test_wrong_parameters(server, path, message):
    reply = get(server, path)
    assert reply.status == 400 and message in reply.json["error"]


@pytest.mark.parametrize(
    "body", ["", "{", "[]", '{"texts": "a"}', '{"texts": [1]}', "[" * 5000, b'{"texts": ["\xff"]}']
)
def test_wrong_bodies(server, body):
    reply = send(server.port, "POST", "/classify/batch", body, {"Content-Type": "application/json"})
    assert reply.status == 400 and "expected" in reply.json["error"]


def test_a_body_must_be_declared_as_json(server):
    for kind in ("text/plain", "multipart/form-data; boundary=a"):
        assert send(server.port, "POST", "/classify", "{}", {"Content-Type": kind}).status == 415


@pytest.mark.parametrize(
    "files", [["classifier"], ["embedding"], ["index"], ["bare", SHOP]], ids=str
)
def test_each_kind_of_file_brings_its_routes(folder, files):
    with Server(*(folder / name for name in files), port=0) as server:
        assert get(server, "/node", node="13").json["path"].endswith("Chairs > Office chairs")
        assert names(get(server, "/search", text="table", k=1)) == ["12"]
        paths = get(server, "/openapi.json").json["paths"]
        for path, query, is_there in [
            ("/classify", "text=a", "classifier" in files),
            ("/nearest", "node=13", files[0] in ("embedding", "bare")),
        ]:
            assert (path in paths) == is_there
            assert get(server, f"{path}?{query}").status == (200 if is_there else 404)


def test_files_that_cannot_be_served(folder):
    for files, error, message in [
        ([], st.InvalidArgument, "got none"),
        (["bare"], st.InvalidArgument, "contains no hierarchy"),
        (["bare", "embedding"], st.InvalidArgument, "same kind"),
        (["index", SHOP], st.InvalidArgument, "contains its hierarchy"),
        (["absent.csv"], FileNotFoundError, "absent.csv"),
    ]:
        with pytest.raises(error, match=message):
            Server(*(folder / name for name in files))


def test_a_classifier_alone_keeps_namesakes_apart(tmp_path):
    train(tmp_path / "m", {"saw": "Tools > Other", "jam": "Food > Other", "x": "Other"}, None)
    with Server(tmp_path / "m", port=0) as server:
        for text, node in (("saw", "Tools > Other"), ("jam", "Food > Other"), ("x", "Other")):
            assert get(server, "/classify", text=text).json["predictions"][0]["node"] == node
        assert get(server, "/children", node="Food").json["nodes"][0]["label"] == "Other"
        assert get(server, "/distance", a="Food", b="Tools").json == {"distance": None}


def test_flat_and_multilabel_classifiers(tmp_path):
    train(
        tmp_path / "m", {"saw": "tool", "jam": "food", "peeler": "tool;food"}, None, multilabel=True
    )
    with Server(tmp_path / "m", port=0) as server:
        found = get(server, "/classify", text="peeler").json["predictions"]
        assert {one["node"] for one in found} == {"tool", "food"}


def test_tabs_separate_the_columns_of_a_text(tmp_path):
    (tmp_path / "t.csv").write_text("name,brand,kind\n" + "pro,Acme,a > b\npro,Zenit,a > c\n" * 20)
    classifier = PathClassifier(dim=32)
    classifier.fit_file(tmp_path / "t.csv", text=["name", "brand"], label="kind")
    classifier.save(tmp_path / "m")
    with Server(tmp_path / "m", port=0) as server:
        for text, cells in (("pro\tZenit", ("pro", "Zenit")), ("pro", ("pro", ""))):
            found = get(server, "/classify", text=text).json["predictions"][0]
            assert found["confidence"] == classifier.predict(cells).confidence


def test_a_classifier_that_needs_features_is_refused(tmp_path):
    classifier = PathClassifier(dim=32)
    classifier.fit(["a", "b"], ["x", "y"], features=[[0.0], [1.0]])
    classifier.save(tmp_path / "m")
    with pytest.raises(st.Unsupported, match="needs features"):
        Server(tmp_path / "m")


def test_classes_outside_the_hierarchy(tmp_path):
    train(tmp_path / "m", {"saw": "Tools > Saws", "seat": "Furniture > Chairs"}, None)
    with pytest.warns(RuntimeWarning, match="1 classes .* not in the hierarchy"):
        server = Server(tmp_path / "m", SHOP, port=0)
    with server:
        results = post(server, "/classify/batch", texts=["saw", "seat"]).json["results"]
    assert [result["predictions"][0]["node"] for result in results] == [None, "11"]


def test_a_moved_node_is_found_by_its_id_but_a_namesake_is_not(folder, tmp_path):
    with Server(folder / "classifier", SHOP.with_name("shop_v2.csv"), port=0) as server:
        assert get(server, "/classify", text="swivel seat").json["predictions"][0]["node"] == "13"
    train(tmp_path / "m", {"saw": "Tools > Other", "jam": "Food > Jam"}, None)
    (tmp_path / "tree.txt").write_text("Food > Other\nFood > Jam\nTools > Saws\n")
    with pytest.warns(RuntimeWarning, match="1 classes .* not in the hierarchy"):
        server = Server(tmp_path / "m", tmp_path / "tree.txt", port=0)
    with server:
        assert get(server, "/classify", text="saw").json["predictions"][0]["node"] is None


def test_a_hierarchy_that_has_outgrown_its_embedding(folder):
    with pytest.warns(RuntimeWarning, match="1 nodes are not in the embedding"):
        server = Server(folder / "bare", SHOP.with_name("shop_v2.csv"), port=0)
    expected = HierarchyEmbedding.load(folder / "bare").nearest("13", 3)
    with server:
        found = get(server, "/nearest", node="Office > Office chairs", k=3).json
        assert ranking(found, "distance") == expected
        assert get(server, "/nearest", node="30").status == 404
        assert get(server, "/").status == get(server, "/node", node="30").status == 200


@pytest.mark.filterwarnings("error")
def test_names_without_letters_can_be_reconciled_but_not_searched(tmp_path):
    (tmp_path / "codes.csv").write_text("child,parent\n2,1\n3,1\n")
    with Server(tmp_path / "codes.csv", port=0) as server:
        assert get(server, "/search", text="a").status == 404
        found = get(server, "/reconcile", queries='{"q": {"query": "2"}}').json["q"]["result"]
        assert [one["id"] for one in found] == ["2"]


def test_an_encoder_relates_different_words(folder, tmp_path, sentence_encoder):
    with Server(SHOP, folder / "classifier", encoder=sentence_encoder, port=0) as server:
        assert names(get(server, "/search", text="photography", k=1)) == ["23"]
    train(tmp_path / "m", encoder=sentence_encoder)
    with Server(tmp_path / "m", port=0) as server:
        assert get(server, "/classify", text="walnut desk").json["predictions"][0]["node"] == "12"
