"""A column of Arrow is accepted wherever a list of texts, names or labels is."""

import pytest

import spiraltorch as st
from spiraltorch import dataset, search
from spiraltorch.semantic import SemanticIndex

pa = pytest.importorskip("pyarrow", reason="pyarrow is not installed")

TEXTS = ["red sofa", "big saw", "soft sofa", "hand saw"]
LABELS = ["Sofas", "Saws", "Sofas", "Saws"]
PATHS = [["Home", "Sofas"], ["Tools", "Saws"], ["Home", "Sofas"], ["Tools", "Saws"]]
NODES = ["Sofas", "Saws", "Home", "Tools"]
EDGES = [["Sofas", "Home"], ["Saws", "Tools"], ["Home", "Shop"], ["Tools", "Shop"]]
POINTS = st.Tensor(4, 2, [0.1, 0.2, -0.3, 0.1, 0.0, 0.4, 0.2, -0.2])
TREE = st.Hierarchy.from_edges(EDGES)
NGRAMS = st.NgramEncoder(8)


def classifier(texts=TEXTS, labels=LABELS, **options):
    model = st.PathClassifier(**options)
    model.fit(texts, labels)
    return model


def embedding():
    model = st.HierarchyEmbedding(dim=2)
    model.fit(TREE)
    return model


def estimator():
    pytest.importorskip("sklearn")
    from spiraltorch.sklearn import HierarchicalClassifier

    return HierarchicalClassifier()


def encoder():
    pytest.importorskip("sklearn")
    from spiraltorch.sklearn import HierarchyEncoder

    return HierarchyEncoder(TREE)


def drawn(draw, path):
    draw(path)
    return path.read_text()


def scores():
    return st.Prediction(st.Tensor(4, 2, [1, 0, 0, 1, 0, 1, 0, 1]), ["Sofas", "Saws"])


CALLS = {
    "fit": lambda c, _: classifier(c(TEXTS), c(LABELS)).predict_proba(TEXTS),
    "fit with paths": lambda c, _: classifier(TEXTS, c(PATHS)).classes,
    "fit with several labels": lambda c, _: classifier(TEXTS, c(PATHS), multilabel=True).classes,
    "fit with integers": lambda c, _: classifier(TEXTS, c([1, 2, 1, 2])).classes,
    "predict_many": lambda c, _: classifier().predict_many(c([*TEXTS, None])).to_columns(),
    "predict_proba": lambda c, _: classifier().predict_proba(c(TEXTS)),
    "evaluate": lambda c, _: str(classifier().evaluate(c(TEXTS), c(LABELS))),
    "estimator": lambda c, _: estimator().fit(c(TEXTS), c(LABELS)).predict(c(TEXTS)),
    "estimator with paths": lambda c, _: estimator().fit(TEXTS, c(PATHS)).score(TEXTS, c(PATHS)),
    "HierarchyEncoder": lambda c, _: encoder().fit_transform(pa.table({"node": c(NODES)})),
    "encode_many": lambda c, _: NGRAMS.encode_many(c(TEXTS)),
    "encode_rows": lambda c, _: NGRAMS.encode_rows(c(TEXTS)),
    "NgramEncoder": lambda c, _: st.NgramEncoder(8, texts=c(TEXTS)).encode_rows(TEXTS),
    "encode_stream": lambda c, _: st.LanguageWaveEncoder(-1.0, 0.5).encode_stream(c(TEXTS), 8, 4),
    "from_text": lambda c, _: list(dataset.from_text(c(TEXTS), NGRAMS, c([0, 1, 0, 1]))),
    "Prediction": lambda c, _: st.Prediction(POINTS, c(NODES[:2])).labels,
    "confusion_matrix": lambda c, _: str(st.confusion_matrix(scores(), c(LABELS))),
    "from_table": lambda c, _: (
        dataset.from_table({"x": c([1, 2, 3, 5]), "y": c(LABELS)}, "y").classes
    ),
    "ball.view": lambda c, file: drawn(lambda p: st.PoincareBall().view(POINTS, p, c(NODES)), file),
    "from_edges of columns": lambda c, _: (
        st.Hierarchy.from_edges(zip(c(NODES[:2]), c(NODES[2:]), strict=True)).nodes
    ),
    "from_edges of a dict": lambda c, _: st.Hierarchy.from_edges({"Saws": c(NODES[2:])}).nodes,
    "indices": lambda c, _: TREE.indices(c(NODES)),
    "distance": lambda c, _: TREE.distance(c(NODES), c(LABELS)),
    "most_similar": lambda c, _: TREE.most_similar("Sofas", among=c(NODES)),
    "transform": lambda c, _: embedding().transform(c(NODES)),
    "embedding[]": lambda c, _: embedding()[c(NODES)],
    "embedding.distance": lambda c, _: embedding().distance(c(NODES), c(LABELS)),
    "nearest_many": lambda c, _: embedding().nearest_many(c(NODES), 2).distances,
    "place": lambda c, _: embedding().place(c(NODES[2:])),
    "from_points": lambda c, _: st.HierarchyEmbedding.from_points(c(NODES), POINTS)[NODES],
    "Index": lambda c, _: search.Index(POINTS, c(NODES)).nearest("Saws", 2),
    "Index.nearest": lambda c, _: search.Index(POINTS, NODES).nearest(c(LABELS), 2),
    "Index.add": lambda c, _: search.Index(POINTS, NODES).add(POINTS, c(TEXTS)),
    "search": lambda c, _: SemanticIndex(TREE).search(c(TEXTS), 2),
    "suggest_parents": lambda c, _: SemanticIndex(TREE).suggest_parents(
        c(TEXTS), 2, definitions=c([None, *TEXTS[1:]])
    ),
    "match": lambda c, _: SemanticIndex(TREE).match(TREE, confirmed=c([["Saws", "Tools"]]))["Saws"],
}

COLUMNS = {
    "array": pa.array,
    "chunks": lambda values: pa.chunked_array([pa.array(values)[:1], pa.array(values)[1:]]),
    "dictionary": lambda values: (
        pa.array(values).dictionary_encode() if isinstance(values[-1], str) else pa.array(values)
    ),
}


def plain(result):
    if hasattr(result, "tolist"):
        return result.tolist()
    return [plain(part) for part in result] if isinstance(result, list | tuple) else result


@pytest.mark.parametrize("kind", COLUMNS)
@pytest.mark.parametrize("call", CALLS)
def test_a_column_gives_the_result_of_a_list(call, kind, tmp_path):
    expected = CALLS[call](list, tmp_path / "list.svg")
    assert plain(CALLS[call](COLUMNS[kind], tmp_path / "column.svg")) == plain(expected)
