"""`name in result` is true for each result whose items have names.

The stubs say which results can be iterated. One whose items are more than numbers, strings or
tensors needs an example in `NAMED`, or a reason in `UNNAMED`. A result that was released as a plain
list stays one, because `torch.load`, PyYAML and `marshal` refuse subclasses of `list`.
"""

import ast
import marshal
import pathlib
import re
import types

import pytest

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import nn

SIMPLE = r"str|int|float|complex|bool|Tensor|ComplexTensor|IndexTensor|Parameter|Module|Any"
EDGES = [("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal"), ("fish", "animal")]

NAMED = {
    "EmbeddingGuess": lambda o: o.embedding.ancestors("dog"),
    "HierarchyEmbedding": lambda o: o.embedding,
    "HierarchyMapping": lambda o: st.SemanticIndex(o.tree).match(o.tree),
    "ParamGroup": lambda o: st.optim.SGD(nn.Linear(2, 2).parameters()).param_groups[0],
    "RankPlan": lambda o: st.plan_topk(2, 2, 1),
}
UNNAMED = {
    "a plain list, in which `in` finds whole items": """EmbeddingGuess.nodes
        EmbeddingGuess.__getitem__ EmbeddingReport.branches EmbeddingReport.worst_nodes
        Hierarchy.most_similar Hierarchy.resolve Hierarchy.schemes HierarchyEmbedding.nearest
        HierarchyEmbedding.ancestors_guess HierarchyEmbedding.most_similar
        HierarchyMapping.__getitem__ Index.nearest Index.within Module.named_buffers
        Module.named_parameters PathClassifier.why Prediction.top ShardedEmbedding.nearest
        ShardedEmbedding.nearest_many Table.columns TableEncoding.columns""",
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


def has_compound_items(function):
    items = re.findall(r"(?:list|Sequence|Iterator|View)\[(.*)", ast.unparse(function.returns))
    return any(not re.match(rf"(list\[)*({SIMPLE})( \| \w+)*\]", item) for item in items)


def iterable_results():
    stubs = ast.parse(pathlib.Path(st.__file__).with_name("_core.pyi").read_text("utf-8"))
    found = {
        name
        for name, kind in vars(core).items()
        if isinstance(kind, type) and hasattr(kind, "__iter__") and not name.startswith("_")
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
def objects():
    tree = st.Hierarchy.from_edges(EDGES)
    return types.SimpleNamespace(tree=tree, embedding=tree.embed())


def test_each_iterable_result_is_known():
    known = {*NAMED, *" ".join(UNNAMED.values()).split()}
    assert iterable_results() == known, "add the new ones to NAMED or UNNAMED"


@pytest.mark.parametrize("name", NAMED)
def test_a_result_contains_the_names_of_its_items(name, objects):
    result = NAMED[name](objects)
    items = list(result)
    assert items
    for item in items:
        assert (item[0] if isinstance(item, tuple) else getattr(item, "name", item)) in result
        assert item in result
    assert "no such name" not in result


def test_lists_of_pairs_remain_plain_lists(objects):
    for found in objects.embedding.nearest("dog"), objects.tree.most_similar("dog"):
        assert marshal.loads(marshal.dumps(found)) == found and "cat" in dict(found)


def test_a_node_that_is_named_by_a_number_is_found_by_that_number():
    ancestors = st.Hierarchy.from_edges([(3, 2), (2, 1)]).embed().ancestors(3)
    assert 2 in ancestors and "2" in ancestors and 3 not in ancestors
