"""`name in result` is true for each result whose items have names.

The stubs say which results can be iterated. One whose items are more than numbers, strings or
tensors needs an example in `NAMED`, or a reason in `UNNAMED`. A binding that returns a
`std::vector` of records with a `name`, or of pairs of a name and a value, needs no code for it;
one that fills a list itself starts from `named_list()`.
"""

import ast
import copy
import json
import pathlib
import pickle
import re
import types

import pytest
import yaml

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import nn

SIMPLE = r"str|int|float|complex|bool|Tensor|ComplexTensor|IndexTensor|Parameter|Module|Any"
EDGES = [("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal"), ("fish", "animal")]
THESAURUS = """@prefix skos: <http://www.w3.org/2004/02/skos/core#> .
<urn:animals> a skos:ConceptScheme . <urn:dog> skos:broader <urn:mammal> ."""

NAMED = {
    "EmbeddingGuess": lambda o: o.embedding.ancestors("dog"),
    "EmbeddingGuess.nodes": lambda o: o.embedding.ancestors("dog").nodes,
    "EmbeddingGuess.__getitem__": lambda o: o.embedding.ancestors("dog")[:1],
    "EmbeddingReport.branches": lambda o: o.trained.report().branches,
    "EmbeddingReport.worst_nodes": lambda o: o.trained.report().worst_nodes,
    "Hierarchy.most_similar": lambda o: o.tree.most_similar("dog"),
    "Hierarchy.resolve": lambda o: o.tree.resolve("dog"),
    "Hierarchy.schemes": lambda o: o.thesaurus.schemes(),
    "HierarchyEmbedding": lambda o: o.embedding,
    "HierarchyEmbedding.ancestors_guess": lambda o: o.trained.ancestors_guess("40"),
    "HierarchyEmbedding.most_similar": lambda o: o.embedding.most_similar("dog"),
    "HierarchyEmbedding.nearest": lambda o: o.embedding.nearest("dog"),
    "HierarchyMapping": lambda o: o.index.match(o.tree),
    "HierarchyMapping.__getitem__": lambda o: o.index.match(o.tree)["dog"],
    "Index.nearest": lambda o: core.Index(o.embedding).nearest("dog"),
    "Index.within": lambda o: core.Index(o.embedding).within("dog", 99.0),
    "Module.named_buffers": lambda o: nn.PoincareBatchNorm(2).named_buffers(),
    "Module.named_parameters": lambda o: nn.Linear(2, 2).named_parameters(),
    "ParamGroup": lambda o: st.optim.SGD(nn.Linear(2, 2).parameters()).param_groups[0],
    "PathClassifier.why": lambda o: o.classifier.why("a barking dog"),
    "Prediction.top": lambda o: o.model.predict(o.rows).top()[0],
    "RankPlan": lambda o: st.plan_topk(2, 2, 1),
    "SemanticIndex.audit": lambda o: o.misplaced.audit().suspects,
    "SemanticIndex.search": lambda o: o.index.search("dog"),
    "SemanticIndex.suggest_parents": lambda o: o.index.suggest_parents(["big dog"])[0],
    "ShardedEmbedding.nearest": lambda o: o.sharded.nearest("dog"),
    "ShardedEmbedding.nearest_many": lambda o: o.sharded.nearest_many(["dog"])[0],
    "Table.columns": lambda o: st.dataset.from_table(o.rows, "kind").columns,
    "TableEncoding.columns": lambda o: o.model.encoding.columns,
}
UNNAMED = {
    "numbers, tensors or layers": """BandEnergy Canvas ComplexTensor DataIterator DataLoader
        IndexTensor Parameter Mask ModuleList RankResult Sequential Tensor SoT3DPlan.polyline
        Hierarchy.edges SoT3DPlan.reflection_points SparseMatrix.sample_neighbors""",
    "records without a name": """History History.epochs History.__getitem__ Optimizer.param_groups
        SettingsComparison.settings SoT3DPlan.macro_summaries SoT3DPlan.steps SoT3DPlan.as_dicts
        ZSpaceBarycenter.intermediates Hierarchy.problems PathReport.sure PathReport.confusions
        PathReport.suspects PathReport.nodes devices""",
    "several names": """ConfusionMatrix.most_confused Hierarchy.edges_by_name PathAnswers
        PathAnswers.paths PathClassifier.classes PathClassifier.predict_labels
        PathClassifier.top""",
    "a mapping's, as of a dict": "HierarchyMapping.items ParamGroup.items RankPlan.items",
}
UNTYPED = {"SemanticIndex.audit", "SemanticIndex.search", "SemanticIndex.suggest_parents"}


def has_compound_items(function):
    items = re.findall(r"(?:list|Sequence|Iterator|View)\[(.*)", ast.unparse(function.returns))
    return any(not re.match(rf"(list\[)*({SIMPLE})( \| \w+)*\]", item) for item in items)


def iterable_results():
    stubs = ast.parse(pathlib.Path(st.__file__).with_name("_core.pyi").read_text("utf-8"))
    found = {
        n for n, kind in vars(core).items() if isinstance(kind, type) and hasattr(kind, "__iter__")
    }
    for node in stubs.body:
        is_class = isinstance(node, ast.ClassDef)
        for function in node.body if is_class else [node]:
            if not isinstance(function, ast.FunctionDef) or function.returns is None:
                continue
            if re.match("[^_]|__getitem__", function.name) and has_compound_items(function):
                found.add(f"{node.name}.{function.name}" if is_class else function.name)
    return found


@pytest.fixture(scope="module")
def objects(tmp_path_factory):
    folder, tree = tmp_path_factory.mktemp("names"), st.Hierarchy.from_edges(EDGES)
    (folder / "animals.ttl").write_text(THESAURUS)
    tree.write(folder / "edges.csv")
    sharded = core.ShardedEmbedding(core.ShardedHierarchy.read(folder / "edges.csv"), epochs=1)
    sharded.fit()
    classifier = st.PathClassifier(dim=32)
    classifier.fit(["barking dog", "purring cat"] * 4, ["dog", "cat"] * 4)
    rows = [{"size": i, "kind": "ab"[i % 2]} for i in range(12)]
    tools = [
        (f"{kind} {tool}", tool) for tool in ("saw", "drill") for kind in ("big", "old", "red")
    ]
    tools += [("saw", "tool"), ("drill", "tool"), ("small drill", "saw")]
    return types.SimpleNamespace(
        tree=tree,
        thesaurus=st.Hierarchy.read(folder / "animals.ttl"),
        embedding=tree.embed(),
        trained=st.Hierarchy.from_edges([(i, i // 2) for i in range(2, 60)]).embed(2, epochs=1),
        index=st.SemanticIndex(tree),
        misplaced=st.SemanticIndex(st.Hierarchy.from_edges(tools)),
        sharded=sharded,
        classifier=classifier,
        rows=rows,
        model=st.fit_table(rows, "kind", epochs=1).model,
    )


def test_each_iterable_result_is_known():
    known = {*NAMED, *" ".join(UNNAMED.values()).split()}
    assert iterable_results() | UNTYPED == known, "add the new ones to NAMED or UNNAMED"


@pytest.mark.parametrize("name", NAMED)
def test_a_result_contains_the_names_of_its_items(name, objects):
    result = NAMED[name](objects)
    items = list(result)
    assert items
    for item in items:
        assert (item[0] if isinstance(item, tuple) else getattr(item, "name", item)) in result
        assert item in result
    assert "no such name" not in result


def test_such_a_list_remains_a_list(objects):
    found = objects.embedding.nearest("dog")
    plain = list(found)
    assert isinstance(found, list) and found == plain and repr(found) == repr(plain)
    assert json.dumps(found) == json.dumps(plain) and copy.deepcopy(found) == plain
    assert b"spiraltorch" not in pickle.dumps(found) and pickle.loads(pickle.dumps(found)) == plain
    assert yaml.safe_dump(found) == yaml.safe_dump(plain)
    assert plain[0][0] in found[:1] and plain[1][0] not in found[:1]
    assert None not in found and (plain[0][0], -1.0) not in found


def test_a_node_that_is_named_by_a_number_is_found_by_that_number():
    ancestors = st.Hierarchy.from_edges([(3, 2), (2, 1)]).embed().ancestors(3)
    assert 2 in ancestors and "2" in ancestors and 3 not in ancestors
