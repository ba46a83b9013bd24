"""What each function that takes a tensor does with a vector or three axes, and each method too.

A function's call in `tensor_calls.py` is made twice: with its points reduced to one row, or with
its columns as they are, and then with vectors in their place. For three axes, its points get
a first axis of length 1.
"""

import contextlib
from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
from tensor_calls import CASES, TAKES, Several, T, X, outcome

import spiraltorch as st

# A name with * stands for every class without a row of its own. "Gives the same" means that the
# result is no tensor, or has the shape that it has for the row or the column.
AS_A_ROW = {
    "loses an axis": """
        *.forward *.dist *.conformal_factor *.expmap0 *.logmap0 *.expmap *.logmap *.project
        *.mobius_add *.mobius_matvec *.gyration *.parallel_transport *.egrad2rgrad *.to_lorentz
        *.lift *.drop *.from_poincare *.to_poincare *.from_poincare_tangent *.to_poincare_tangent
        *.to_unit *.from_unit Loss.backward Module.backward Module.register_buffer
        Parameter.__init__ SparseMatrix.__rmatmul__ WrappedNormal.__init__ entailment_energy
        fermi_dirac topk midk bottomk multinomial sample_logits rank cumsum attention
        positions OpenTopos.rewrite PoincareEmbedding.from_pretrained""",
    "gives the same": """
        *.dist_matrix *.frechet_mean *.gyromidpoint *.geodesic *.mobius_scalar *.product_dist *.view
        *.group_means Canvas.__init__ Communicator.all_gather Communicator.all_reduce
        Communicator.broadcast Communicator.reduce_scatter sharded_topk sharded_midk sharded_bottomk
        ComplexTensor.from_tensor HierarchyEmbedding.nearest Loss.__call__ Loss.forward
        OpenTopos.guard_tensor OpenTopos.saturate_tensor Packed.forward
        GraphConv.forward GraphAttention.forward HyperbolicGraphConv.forward
        HyperbolicGraphAttention.forward Hypergrad.accumulate_pair Hypergrad.accumulate_wave
        Hypergrad.apply Module.load_state_dict PathClassifier.predict PathClassifier.top
        PathClassifier.why PathClassifier.predict_many PathClassifier.predict_proba
        PathClassifier.predict_labels PathClassifier.evaluate
        AvgPool2d.forward Conv2d.forward ConvTranspose2d.forward MaxPool2d.forward
        RoundtableSchedule.band_energy RoundtableSchedule.split *.compared_with *.deform *.via
        *.with_barycenter_from *.with_barycenter_with *.with_infinity SpiralSession.__init__
        SpiralSession.barycenter SpiralSession.trace Tensor.add Tensor.add_
        Tensor.sub Tensor.sub_ Tensor.mul_ Tensor.div_ Tensor.hadamard Tensor.atan2 Tensor.maximum
        Tensor.minimum Tensor.eq Tensor.ne Tensor.dot Tensor.outer Tensor.index_add Tensor.allclose
        Tensor.add_scaled_inplace Tensor.copy_ Tensor.backward Tensor.grad
        Tensor.hyperbolic_distance TensorBiome.absorb TensorBiome.absorb_weighted
        WrappedNormal.log_prob band_split compact_range from_tokens where
        z_space_barycenter sampled_dist sampled_products filtered_ranks from_vec""",
    # These take a vector as a column, or need several rows.
    "is refused": """
        Loss.weighted PathClassifier.fit SparseMatrix.from_coo SparseMatrix.from_csr
        SparseMatrix.from_edge_index SparseMatrix.from_edges SparseMatrix.with_values
        SparseMatrix.matmul SparseMatrix.__matmul__ SpiralSessionBuilder.coupling Tensor.cat_cols
        Tensor.cat_rows from_tensors from_text gather Upsample.forward""",
    "gives other values": "Tensor.matmul save_safetensors",  # a column, and a file with one axis
}
AS_A_COLUMN = {
    "loses an axis": "fermi_dirac *.matmul SparseMatrix.__matmul__ from_text",
    "gives the same": """
        *.geodesic *.mobius_scalar Loss.weighted SparseMatrix.from_coo SparseMatrix.from_csr
        SparseMatrix.from_edge_index SparseMatrix.from_edges SparseMatrix.with_values
        from_tensors""",
    "is refused": "TableModel.forward Tensor.hadamard",
}
# "Gives the same" is for results that are no tensors, or have the axes of another argument.
WITH_THREE_AXES = {
    "gains an axis": """
        *.forward *.dist *.conformal_factor *.expmap0 *.logmap0 *.expmap *.logmap *.project
        *.mobius_add *.mobius_matvec *.mobius_scalar *.geodesic *.gyration *.parallel_transport
        *.egrad2rgrad *.to_lorentz *.lift *.drop *.from_poincare *.to_poincare *.to_unit *.from_unit
        *.from_poincare_tangent *.to_poincare_tangent Loss.backward Loss.weighted Module.backward
        Module.register_buffer OpenTopos.rewrite Parameter.__init__ RoundtableSchedule.split
        SpiralSession.trace Tensor.add Tensor.atan2 Tensor.eq Tensor.hadamard Tensor.matmul
        Tensor.maximum Tensor.minimum Tensor.ne Tensor.sub WrappedNormal.log_prob entailment_energy
        fermi_dirac from_vec topk midk bottomk rank where""",
    "gives the same": """
        Communicator.all_reduce Communicator.broadcast Hypergrad.accumulate_pair Hypergrad.apply
        Hypergrad.accumulate_wave *.product_dist Loss.__call__ Loss.forward OpenTopos.guard_tensor
        OpenTopos.saturate_tensor RoundtableSchedule.band_energy *.compared_with *.deform *.via
        *.with_infinity SpiralSession.__init__ SpiralSessionBuilder.coupling Tensor.allclose
        Tensor.backward Tensor.grad Tensor.hyperbolic_distance
        ZSpaceBarycenter.view""",
    # The rows become the tokens of one sequence, or an axis has another number.
    "gives other values": """
        Conv1d.forward FirstTokenPooling.forward LastTokenPooling.forward LearnedPositions.forward
        MeanPooling.forward MultiheadAttention.forward RotaryPositions.forward
        SinusoidalPositions.forward Upsample.forward attention positions
        cumsum save_safetensors""",
    # Images need four axes, and the recurrent layers' states must fit the sequences.
    "is refused": """
        AvgPool2d.forward Conv2d.forward ConvTranspose2d.forward Flatten.forward MaxPool2d.forward
        GlobalAvgPool2d.forward GRU.forward LSTM.forward GraphAttention.forward GraphConv.forward
        HyperbolicGraphAttention.forward HyperbolicGraphConv.forward TableModel.forward
        *.dist_matrix *.frechet_mean *.group_means *.gyromidpoint *.view Canvas.__init__
        Communicator.all_gather Communicator.reduce_scatter ComplexTensor.from_tensor
        HierarchyEmbedding.nearest Module.load_state_dict PoincareEmbedding.from_pretrained
        *.__matmul__ *.__rmatmul__ *.from_coo *.from_csr *.from_edge_index *.from_edges
        SparseMatrix.matmul SparseMatrix.with_values *.with_barycenter_from *.with_barycenter_with
        SpiralSession.barycenter *.add_ *.add_scaled_inplace *.cat_cols *.cat_rows *.copy_ *.div_
        *.dot *.index_add *.mul_ *.outer *.sub_ *.absorb *.absorb_weighted WrappedNormal.__init__
        *.evaluate *.fit *.predict *.predict_labels *.predict_many *.predict_proba *.top *.why
        band_split compact_range filtered_ranks from_tensors from_text from_tokens gather
        multinomial sample_logits sampled_dist sampled_products sharded_topk sharded_midk
        sharded_bottomk z_space_barycenter Packed.forward""",
}


def with_fields(names, **fields):
    return {name: replace(CASES[name], **fields) for name in names.split()}


# The calls whose subject or other arguments have several rows, with one row instead.
LOOP = st.SparseMatrix.from_edges([(0, 0)])
OF_ONE_ROW = {
    **with_fields(
        "GraphConv.forward GraphAttention.forward HyperbolicGraphConv.forward "
        "HyperbolicGraphAttention.forward",
        others={"adjacency": LOOP},
    ),
    **with_fields(
        "Hypergrad.accumulate_pair Hypergrad.accumulate_wave Hypergrad.apply",
        subject=lambda: st.Hypergrad(-1.0, 0.1, 1, 2),
    ),
    **with_fields(
        "Tensor.add_scaled_inplace Tensor.allclose Tensor.copy_ Tensor.hyperbolic_distance",
        subject=lambda: st.tensor(X[0]),
    ),
    **with_fields("Tensor.backward Tensor.grad", subject=lambda: st.ones(2, requires_grad=True)),
    **with_fields("PoincareBall.group_means LearnableBall.group_means", others={"groups": [0]}),
    **with_fields(
        "PathClassifier.predict_many PathClassifier.predict_proba PathClassifier.predict_labels",
        others={"texts": ["saw"]},
    ),
    **with_fields("PathClassifier.evaluate", others={"texts": ["saw"], "labels": ["a"]}),
    **with_fields("Module.load_state_dict", subject=lambda: st.nn.Linear(1, 2)),
    **with_fields("rank", others={"plan": st.plan("topk", 1, 2, 1, device="cpu")}),
    "GRU.forward": replace(CASES["GRU.forward"], tensors={"input": X}),
    "LSTM.forward": replace(CASES["LSTM.forward"], tensors={"input": X}),
    **with_fields("cumsum", others={"dim": -1}),
    **with_fields("sampled_products", others={"rows": [[0, 2]]}),
    **with_fields("sampled_dist", others={"rows": [[0, 2]], "manifold": st.PoincareBall()}),
    **with_fields(
        "filtered_ranks",
        subject=lambda: SimpleNamespace(
            filtered_ranks=lambda score: st.filtered_ranks(lambda _: score, [(0, 1)])
        ),
    ),
}
WITH_A_COLUMN = {
    **with_fields("SparseMatrix.matmul SparseMatrix.__matmul__", tensors={"x": T}),
    **with_fields("Tensor.matmul", tensors={"other": T[:2]}),
    **with_fields("from_text", tensors={"targets": T}),
}

# The number of axes of each method's result, for a vector as self and as the other operand.
METHODS = {
    1: """
        abs acos acosh asin asinh atanh ceil clone cos cosh cpu cumsum data detach exp expm1 flatten
        float floor leaky_relu log log1p log_softmax long multinomial numpy ravel relu round sigmoid
        requires_grad_ sin sinh softmax softplus sqrt squeeze tanh trunc zero_ to_tensor add add_
        atan2 copy_ div_ eq hadamard maximum minimum mul_ ne sub sub_ clamp(0) clamp_(0) fill_(1)
        pow(2) scale(2) to('cpu') reshape(-1) view(-1) project_to_poincare(-1) index_select([0])
        gather(0,[0]) index_add([0],[1.0]) from_array from_dlpack contiguous
        expand(3) flip(0) permute(0) repeat(2) normal_ uniform_ masked_fill(x>0,1)""",
    0: "amax amin argmax argmin max mean min norm std sum var dot matmul",
    2: "outer unsqueeze(0)",
    "refused": "T rows cols transpose item backward tril triu",
    # They give no tensor, or take none.
    None: """
        all any count device dim dtype grad is_leaf ndim numel requires_grad shape size tolist save
        squared_l2_norm sum_axis0 zero_grad allclose hyperbolic_distance add_row_inplace load eye
        add_scaled_inplace cat_cols cat_rows from_rows full ones rand randn zeros chunk split
        topk unbind""",
}

MATRICES = {"m", "coupling", "kernel", "table", "colors", "hx"}  # parameters that are no points


def first_rows(given, flat):
    if isinstance(given, Several):
        return Several(first_rows(part, flat) for part in given)
    if isinstance(given, dict):
        return {key: first_rows(part, flat) for key, part in given.items()}
    return given if np.ndim(given) == 1 else given[0] if flat else given[:1]


def is_column(given):
    return type(given) is list and np.shape(given)[1:] == (1,)


def with_first_axis(given):
    if isinstance(given, Several):
        return Several(map(with_first_axis, given))
    return {key: [x] for key, x in given.items()} if isinstance(given, dict) else [given]


def changed(name, reading, flat):
    """The call with rows or columns, or with vectors in their place. None if it has no column."""
    case = {"row": OF_ONE_ROW, "column": WITH_A_COLUMN}.get(reading, {}).get(name, CASES[name])
    given = {p: x for p, x in case.tensors.items() if p in TAKES[name] and p not in MATRICES}
    if reading == "three axes":
        others = {p: x for p, x in case.others.items() if not p.endswith("lengths")}
        tensors = case.tensors | {p: with_first_axis(x) for p, x in given.items()}
        return replace(case, tensors=tensors, others=others) if flat else case
    if reading == "row":
        return replace(
            case, tensors=case.tensors | {p: first_rows(x, flat) for p, x in given.items()}
        )
    columns = {p: np.ravel(x).tolist() if flat else x for p, x in given.items() if is_column(x)}
    return replace(case, tensors=case.tensors | columns) if columns else None


def leaves(found, depth=0):
    """Each number or text of a result, with the depth of the lists around it."""
    if isinstance(found, list | dict):
        parts = found.values() if isinstance(found, dict) else found
        return [leaf for part in parts for leaf in leaves(part, depth + 1)]
    return [(found, depth)]


def behaviour(name, reading, folder):
    results = []
    for flat in (False, True):
        try:
            results.append(
                leaves(outcome(name, st.tensor, folder, changed(name, reading, flat))[0])
            )
        except (st.Error, TypeError):
            results.append(None)
    of_matrices, of_vectors = results
    if of_vectors is None:
        return "is refused"
    if [x for x, _ in of_vectors] != [x for x, _ in of_matrices or ()]:
        return "gives other values"
    lost = [a - b for (_, a), (_, b) in zip(of_matrices, of_vectors, strict=True)]
    words = ["gives the same", "loses an axis", "loses both axes", "gains an axis"]
    return words[max(lost, key=abs, default=0)]


def row_of(table, name):
    """A row names a function, or a method of every class that has no row of its own for it."""
    for written in (name, "*." + name.partition(".")[2]):
        for found, names in table.items():
            if written in names.split():
                return found
    return "add the function to a table of this file"


@pytest.mark.parametrize("name", sorted(TAKES))
def test_a_vector_in_place_of_a_row(name, tmp_path):
    assert behaviour(name, "row", tmp_path) == row_of(AS_A_ROW, name)


@pytest.mark.parametrize("name", [name for name in sorted(TAKES) if changed(name, "column", True)])
def test_a_vector_in_place_of_a_column(name, tmp_path):
    assert behaviour(name, "column", tmp_path) == row_of(AS_A_COLUMN, name)


@pytest.mark.parametrize("name", sorted(TAKES))
def test_three_axes_in_place_of_a_matrix(name, tmp_path):
    assert behaviour(name, "three axes", tmp_path) == row_of(WITH_THREE_AXES, name)


@pytest.mark.parametrize(
    "make", [lambda: st.tensor([0.5, 0.25, 0.125]), lambda: st.arange(3), lambda: st.arange(3) > 0]
)
def test_each_method_of_a_vector(make):
    rows = {
        call.partition("(")[0]: (call, n) for n, calls in METHODS.items() for call in calls.split()
    }
    for name in (name for name in dir(make()) if name[0] != "_"):
        assert name in rows, "add the method to METHODS"
        call, expected = rows[name]
        if expected == "refused":
            with pytest.raises((st.Error, TypeError)):
                result_of(call, make())
        elif expected is not None:
            assert np.ndim(result_of(call, make())) == expected, call


def result_of(call, x):
    found = eval(f"x.{call}", {"x": x})
    if "(" in call or hasattr(found, "ndim"):
        return found
    with contextlib.suppress(TypeError):
        return found()
    return found(x)
