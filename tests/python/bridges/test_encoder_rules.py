"""Rules that hold for every estimator of spiraltorch.sklearn, input form and file format."""

import json
import pickle

import numpy as np
import pytest

import spiraltorch as st

for _library in ("sklearn", "openpyxl", "pandas", "polars", "pyarrow"):
    pytest.importorskip(_library)

from classifier_cases import (  # noqa: E402
    ARCHIVES,
    NAMED_FORMS,
    PLAIN_FORMS,
    TABLE_FORMATS,
    delimited,
    format_names,
    heard,
)
from sklearn.base import TransformerMixin  # noqa: E402
from sklearn.preprocessing import FunctionTransformer  # noqa: E402

import spiraltorch.sklearn  # noqa: E402

ESTIMATORS = pytest.mark.parametrize(
    "estimator",
    [
        thing
        for thing in vars(spiraltorch.sklearn).values()
        if isinstance(thing, type) and TransformerMixin in thing.__mro__[1:]
    ],
)
FRAMES = {name: NAMED_FORMS[name] for name in ("pandas", "polars", "arrow")}
FORMS = {**FRAMES, "tuples": PLAIN_FORMS["tuples"]}
LONG_IDS = [1234567890123456700 + i for i in range(3)]
EDGES = [("dog", "mammal"), ("cat", "mammal"), ("eel", "fish"), ("mammal", "all"), ("fish", "all")]


def embedded(edges):
    out = st.HierarchyEmbedding(dim=2, epochs=3, manifold="euclidean", seed=7)
    out.fit(st.Hierarchy.from_edges(edges))
    return out


def points(embedding, rows):
    """In Euclidean space the features are the points themselves."""
    zeros = [0.0, 0.0]
    return [
        [x for name in row for x in (embedding[name].data() if name in embedding else zeros)]
        for row in rows
    ]


@ESTIMATORS
def test_a_row_is_encoded_alike_in_every_batch(estimator):
    names = ["dog", "1", "2.5", "True", "nan", *map(str, LONG_IDS)]
    embedding = embedded([(name, "all") for name in names])
    values = ["dog", 1, 1.0, 2.5, True, float("nan"), None, *LONG_IDS]
    meant = ["dog", "1", "1", "2.5", "True", "?", "?", *map(str, LONG_IDS)]
    encoder = estimator(embedding=embedding, handle_unknown="origin").fit([["dog"]])
    encoder = pickle.loads(pickle.dumps(encoder))
    for i, first in enumerate(values):
        for j, second in enumerate(values):
            found = encoder.transform([[first], [second]]).tolist()
            assert found == points(embedding, [[meant[i]], [meant[j]]]), (first, second)


@ESTIMATORS
@pytest.mark.parametrize("form", FORMS)
def test_long_ids_stay_exact_beside_floats(estimator, form):
    embedding = embedded([(name, "all") for name in ["0.5", *map(str, LONG_IDS)]])
    rows = FORMS[form]({"id": LONG_IDS, "size": [0.5] * 3})
    found = estimator(embedding=embedding).fit_transform(rows)
    assert found.tolist() == points(embedding, [[str(i), "0.5"] for i in LONG_IDS])
    with pytest.raises(ValueError, match="too large to be exact"):
        estimator(embedding=embedding).fit(np.array([LONG_IDS], dtype=float).T)


@ESTIMATORS
@pytest.mark.parametrize("form", FRAMES)
def test_exchanged_columns_are_refused(estimator, form):
    frame = FRAMES[form]({"a": ["dog"], "b": ["eel"]})
    if not hasattr(FunctionTransformer().fit(frame), "feature_names_in_"):
        pytest.skip("this version of scikit-learn reads no names from such a frame")
    encoder = estimator(embedding=embedded(EDGES)).fit(frame)
    with pytest.raises(ValueError, match="feature names should match"):
        encoder.transform(FRAMES[form]({"b": ["eel"], "a": ["dog"]}))


@ESTIMATORS
def test_a_fitted_encoder_does_not_follow_its_embedding(estimator):
    embedding, rows = embedded(EDGES), [["dog"], ["eel"], ["pug"]]
    expected = points(embedding, rows)
    encoder = estimator(embedding=embedding, handle_unknown="origin").fit(rows)
    embedding.extend(st.Hierarchy.from_edges([*EDGES, ("pug", "dog")]))
    assert encoder.transform(rows).tolist() == expected
    embedding.fit(st.Hierarchy.from_edges(EDGES[::-1]))
    assert encoder.transform(rows).tolist() == expected


def each(pattern, ids, between=""):
    return between.join(pattern.replace("@", name) for name in ids)


RDF = 'xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#"'
RDFS = "http://www.w3.org/2000/01/rdf-schema#"
# By the format's name: the text of a tree with these children of "all".
GRAPH_FORMATS = {
    "graphml": lambda ids: (
        '<graphml><graph edgedefault="directed">'
        + each('<node id="@"/>', ["all", *ids])
        + each('<edge source="@" target="all"/>', ids)
        + "</graph></graphml>"
    ),
    "gexf": lambda ids: (
        '<gexf><graph defaultedgetype="directed"><nodes>'
        + each('<node id="@"/>', ["all", *ids])
        + "</nodes><edges>"
        + each('<edge source="@" target="all"/>', ids)
        + "</edges></graph></gexf>"
    ),
    "rdfxml": lambda ids: (
        f'<rdf:RDF {RDF} xmlns:s="{RDFS}">'
        + each('<s:Class rdf:about="x:y#@"><s:subClassOf rdf:resource="x:y#all"/></s:Class>', ids)
        + "</rdf:RDF>"
    ),
    "xmltree": lambda ids: '<node name="all">' + each('<node name="@"/>', ids) + "</node>",
    "jsontree": lambda ids: json.dumps({"name": "all", "children": [{"name": i} for i in ids]}),
    "jsongraph": lambda ids: json.dumps(
        {
            "nodes": [{"id": i} for i in ["all", *ids]],
            "links": [{"source": i, "target": "all"} for i in ids],
        }
    ),
    "obo": lambda ids: "[Term]\nid: all\n" + each("[Term]\nid: @\nis_a: all\n", ids),
    "turtle": lambda ids: each(f"<x:y#@> <{RDFS}subClassOf> <x:y#all> .\n", ids),
    "jsonld": lambda ids: json.dumps(
        [{"@id": f"x:y#{i}", "subClassOf": {"@id": "x:y#all"}} for i in ids]
    ),
    "newick": lambda ids: "(" + each("@", ids, ",") + ")all;",
    "dot": lambda ids: "digraph {" + each('"@" -> all;', ids) + "}",
    "arrows": lambda ids: each("@ -> all\n", ids),
    "outline": lambda ids: "all\n" + each("  @\n", ids),
    "paths": lambda ids: each("all > @\n", ids),
}


@ESTIMATORS
@pytest.mark.parametrize("name", format_names())
def test_identifiers_stay_text_in_every_format(tmp_path, estimator, name):
    ids = ["007", "7", "1.1", "1.10", "1e3", "1000", *map(str, LONG_IDS)]
    if name in TABLE_FORMATS:
        table = {"child": ids, "parent": ["all"] * len(ids)}
        files = {suffix: write(table) for suffix, write in TABLE_FORMATS[name].items()}
    else:
        files = {"tree.txt": GRAPH_FORMATS[name](ids).encode()}
    prefix = "x:y#" if name in ("rdfxml", "turtle", "jsonld") else ""  # their ids are IRIs
    for suffix, content in files.items():
        path = tmp_path / f"t.{suffix}"
        path.write_bytes(content)
        settings = st.HierarchyEmbedding(dim=2, epochs=1)
        encoder = estimator(path, embedding=settings).fit([[prefix + i] for i in ids])
        assert sorted(encoder.embedding_.names) == sorted(prefix + i for i in [*ids, "all"])


@ESTIMATORS
@pytest.mark.parametrize("mode", ["hierarchy", "settings", "trained", "nothing"])
def test_a_parameter_has_an_effect_or_warns(estimator, mode):
    given = {
        "hierarchy": {"hierarchy": EDGES},
        "settings": {"embedding": st.HierarchyEmbedding(dim=2, epochs=3)},
        "trained": {"embedding": embedded(EDGES)},
        "nothing": {},
    }[mode]
    values = {
        "hierarchy": [*EDGES, ("pug", "dog")],
        "embedding": embedded(EDGES[::-1]),
        "dim": 3,
        "handle_unknown": "parent",
        "random_state": 5,
        "method": "construct",
        "sparse_output": False,
        "target_type": "binary",
        "smooth": 2.0,
        "cv": 3,
    }

    def result(**options):
        with heard() as warned:
            encoder = estimator(**{"handle_unknown": "origin", **given, **options})
            return encoder.fit([["dog"], ["eel"]]).transform([["dog"], ["pug"]]).tolist(), warned

    usual, warned = result()
    assert warned == []
    for name in estimator().get_params():
        if (name, mode) == ("handle_unknown", "hierarchy"):
            continue  # every node is embedded; for the others "parent" is the origin
        found, warned = result(**{name: values[name]})
        assert (found == usual) == any(f": {name}" in one for one in warned), name


@ESTIMATORS
@pytest.mark.parametrize("archive", ARCHIVES)
def test_no_member_of_an_archive_is_left_out_silently(tmp_path, estimator, archive):
    content = delimited({"child": ["dog"], "parent": ["all"]})
    path = tmp_path / f"tree.{archive}"
    path.write_bytes(ARCHIVES[archive]({"a.csv": content, "part-00001": content, "LICENSE": b""}))
    with pytest.warns(RuntimeWarning, match="1 file is not read: 'part-00001'"):
        estimator(path, dim=2).fit([["dog"]])
