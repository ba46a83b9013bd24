"""Splits of edges, edge indices, sparse features and sampled blocks, against NumPy and Python."""

import pickle

import numpy as np
import pytest
import scipy.sparse

import spiraltorch as st
from spiraltorch import nn

LAYERS = {
    "conv": lambda: nn.GraphConv(4, 4),
    "attention": lambda: nn.GraphAttention(4, 4, heads=2),
    "hyperbolic": lambda: nn.HyperbolicGraphConv(4, 4, euclidean_input=True),
    "hyperbolic attention": lambda: nn.HyperbolicGraphAttention(4, 4, euclidean_input=True),
}
PARTS = ["train", "validation", "test", "validation_negatives", "test_negatives"]


def random_edges(nodes, count, seed=0):
    """With repeated edges, reversed ones and self-loops."""
    return np.random.default_rng(seed).integers(0, nodes, (count, 2))


def pairs_of(rows):
    return {frozenset(row) for row in rows.tolist()}


@pytest.mark.filterwarnings("ignore:.*isolated node")
@pytest.mark.parametrize("directed", [False, True])
@pytest.mark.parametrize("seed", range(5))
def test_no_pair_is_in_two_parts_of_a_split(seed, directed):
    edges = random_edges(30, 100 + 100 * seed, seed)
    split = st.split_edges(edges, 30, validation=0.1, test=0.2, directed=directed, seed=seed)
    linked = {pair for pair in pairs_of(edges) if len(pair) == 2}
    train, validation, test, *negatives = (pairs_of(getattr(split, name)) for name in PARTS)
    assert train | validation | test == linked
    assert (len(validation), len(test)) == (len(linked) // 10, len(linked) // 5)
    assert len(train) + len(validation) + len(test) == len(linked)

    held = split.validation.tolist() + split.test.tolist()
    assert len(negatives[0] | negatives[1]) == len(held)
    assert len(negatives[1]) == split.test.rows
    assert all(len(pair) == 2 and pair not in linked for pair in negatives[0] | negatives[1])
    listed = sorted(map(tuple, held + split.train.tolist()))
    given = {(a, b) if directed else (min(a, b), max(a, b)) for a, b in edges.tolist() if a != b}
    assert listed == sorted(given)
    assert split.isolated == sum(not set(edge) <= set().union(*train) for edge in held)


def test_a_split_depends_on_its_seed_alone():
    def parts(split):
        return [getattr(split, name).tolist() for name in PARTS]

    edges = random_edges(40, 400)
    split = st.split_edges(edges, seed=1)
    assert parts(split) == parts(st.split_edges(edges[::-1, ::-1], seed=1))
    assert parts(split) == parts(pickle.loads(pickle.dumps(split)))
    assert parts(split) != parts(st.split_edges(edges, seed=2))
    assert parts(st.split_edges(edges)) != parts(st.split_edges(edges))


def test_a_split_warns_of_isolated_nodes_and_refuses_what_cannot_be():
    star = [(0, i) for i in range(1, 101)]
    with pytest.warns(RuntimeWarning, match="15 of 15 held-out edges end at an isolated node"):
        st.split_edges(star)
    complete = [(a, b) for a in range(10) for b in range(a)]
    for edges, options, message in [
        (star[:10], {}, "validation: 0.05 of 10 edges is none"),
        (star, {"validation": 0.5, "test": 0.5}, "no edge is left for training"),
        (complete, {}, "only 0 pairs of nodes lack an edge"),
        (np.array(star).T, {}, "per edge. Transpose an edge_index"),
    ]:
        with pytest.raises(st.InvalidArgument, match=message):
            st.split_edges(edges, **options)


def trained_auc(split, offset, concatenates):
    """The test AUC of a table of nodes and a decoder, trained on uniform negatives."""
    st.manual_seed(0)
    rng = np.random.default_rng(1)  # with the seed of the edges, the negatives would repeat them
    table = nn.Parameter(0.1 * st.Tensor.randn(split.nodes, 8))
    decoder = nn.Sequential(nn.Linear(16, 16), nn.Relu(), nn.Linear(16, 1))

    def score(pairs):
        a, b = (table.index_select(ends) for ends in (np.asarray(pairs) + (0, offset)).T)
        return decoder(st.Tensor.cat_cols([a, b])) if concatenates else 1 - ((a - b) ** 2).sum(1)

    optimizer = st.optim.Adam([table, *decoder.parameters()], lr=0.03)
    labels = st.Tensor(np.repeat([[1.0], [0.0]], 2000, axis=0))
    for _ in range(40):
        negatives = rng.integers((offset or split.nodes, split.nodes - offset), size=(2000, 2))
        pairs = np.vstack([rng.choice(split.train.numpy(), 2000), negatives])
        optimizer.zero_grad()
        nn.BinaryCrossEntropy()(score(pairs), labels).backward()
        optimizer.step()
    true, false = (score(x).detach().numpy().ravel() for x in (split.test, split.test_negatives))
    return np.sort(false).searchsorted(true).mean() / len(false)


@pytest.mark.parametrize("concatenates", [False, True])
@pytest.mark.parametrize("kind", ["undirected", "directed", "bipartite"])
def test_nothing_can_be_learnt_of_a_random_graph(kind, concatenates):
    """With 3,800 test edges or more, the AUC of chance has a deviation below 0.007."""
    nodes = (900, 100) if kind == "bipartite" else 1000
    edges = np.random.default_rng(0).integers(nodes, size=(22000, 2))
    split = st.split_edges(edges, nodes, test=0.2, directed=kind == "directed", seed=0)
    auc = trained_auc(split, 900 if kind == "bipartite" else 0, concatenates)
    assert auc == pytest.approx(0.5, abs=0.03)


@pytest.mark.filterwarnings("ignore:.*isolated node")
@pytest.mark.parametrize("shape", [(5, 5), (8, 3), (3, 8)])
def test_a_bipartite_split_can_draw_every_pair_without_an_edge(shape):
    """Four pairs are free, and four negatives are needed. (i, i) is a pair like any other."""
    free = {(0, 0), (2, 2), (1, 2), (2, 0)}
    edges = sorted(set(np.ndindex(shape)) - free)
    split = st.split_edges(edges, shape, validation=0.1, test=0.1)
    rows = [tuple(row) for name in PARTS for row in getattr(split, name)]
    assert (sorted(rows[:-4]), set(rows[-4:]), split.nodes) == (edges, free, sum(shape))
    with pytest.raises(st.InvalidArgument, match="only 4 pairs"):
        st.split_edges(edges, shape, test=0.3)


def test_two_kinds_of_node_in_one_numbering_are_refused():
    pairs = np.random.default_rng(0).integers((40, 20), size=(600, 2))
    joined, interleaved = pairs + (0, 40), 2 * pairs + (0, 1)
    for edges in (joined, interleaved, np.vstack([joined, joined[:, ::-1]])):
        with pytest.raises(st.InvalidArgument, match=r"bipartite.*nodes=\(sources, targets\)"):
            st.split_edges(edges, seed=0)
    with pytest.raises(st.OutOfRange, match="target of edge 0.*number each kind from 0"):
        st.split_edges(joined, (40, 20))
    with pytest.raises(st.InvalidArgument, match="the number of targets"):
        st.split_edges(pairs, (40, 0))


@pytest.mark.parametrize("self_loops", [False, True])
@pytest.mark.parametrize("normalize", [None, "row", "symmetric"])
def test_an_edge_index_sends_from_its_first_row_to_its_second(normalize, self_loops):
    sources, targets = index = random_edges(12, 25).T
    weights = np.random.default_rng(1).uniform(0.5, 2, 25)
    dense = np.zeros((13, 13))
    np.add.at(dense, (targets, sources), weights)
    if self_loops:
        dense += np.diag(dense.diagonal() == 0)
    degrees = dense.sum(1)
    inverses = np.divide(1, degrees, np.zeros(13), where=degrees > 0)
    scales = {None: 1, "row": inverses[:, None], "symmetric": np.outer(inverses, inverses) ** 0.5}
    matrix = st.SparseMatrix.from_edge_index(
        index, 13, weights=weights, self_loops=self_loops, normalize=normalize
    )
    np.testing.assert_allclose(matrix.to_dense(), dense * scales[normalize], atol=1e-6)


def test_an_edge_index_may_be_bipartite_and_counts_repeated_edges():
    matrix = st.SparseMatrix.from_edge_index([[0, 2, 2], [1, 0, 0]], (3, 2))
    assert matrix.to_dense().tolist() == [[0, 0, 2], [1, 0, 0]]
    with pytest.raises(st.InvalidArgument, match="row of sources"):
        st.SparseMatrix.from_edge_index([[0, 1], [1, 2], [2, 0]])
    with pytest.raises(IndexError):
        st.SparseMatrix.from_edge_index([[0], [2]], (3, 2))


def values_and_gradients(layers, result):
    for layer in layers:
        layer.zero_grad()
    (result * result).sum().backward()
    gradients = [p.grad.numpy().ravel() for layer in layers for p in layer.parameters()]
    return np.concatenate([result.detach().numpy().ravel(), *gradients])


@pytest.mark.parametrize("name", LAYERS)
def test_sparse_features_equal_dense_ones(name):
    layer, adjacency = LAYERS[name](), st.SparseMatrix.from_edges(random_edges(9, 20), 9)
    features = scipy.sparse.random(9, 4, 0.4, random_state=0) / 4
    found = values_and_gradients([layer], layer(st.SparseMatrix.from_scipy(features), adjacency))
    expected = values_and_gradients([layer], layer(st.Tensor(features.toarray()), adjacency))
    np.testing.assert_allclose(found, expected, atol=1e-5)
    with pytest.raises(st.InvalidArgument, match="euclidean_input"):
        nn.HyperbolicGraphConv(4, 4)(st.SparseMatrix.from_scipy(features), adjacency)


@pytest.mark.parametrize("name", LAYERS)
def test_blocks_of_all_neighbours_give_the_rows_of_the_whole_graph(name):
    layers, x = [LAYERS[name]() for _ in range(2)], 0.2 * st.Tensor.randn(60, 4, seed=0)
    whole = st.SparseMatrix.from_edges(random_edges(60, 70), 60, self_loops=True, normalize="row")
    targets = [5, 17, 5, 0]
    nodes, blocks = whole.sample_neighbors(targets, [-1, 100])
    assert nodes.data()[:4] == targets
    assert len(nodes) < 60
    sampled = layers[1](layers[0](x.index_select(nodes), blocks[0]), blocks[1])
    found = values_and_gradients(layers, sampled)
    expected = values_and_gradients(layers, layers[1](layers[0](x, whole), whole)[targets])
    np.testing.assert_allclose(found, expected, atol=1e-5)


@pytest.mark.parametrize("rows", [[3, 0, 3, 2], [1], [1, 1]])
def test_selected_rows_and_their_gradient_are_those_of_a_dense_matrix(rows):
    at = [0, 0, 2, 3, 3], [4, 1, 0, 2, 3]  # row 1 is empty
    values = st.Tensor(5, 1, [1, 2, 3, 4, 5], requires_grad=True)
    dense = np.zeros((4, 5))
    dense[at] = values.data()
    selected = st.SparseMatrix.from_coo(*at, values, (4, 5)).index_select(rows)
    assert selected.to_dense().tolist() == dense[rows].tolist()
    (selected @ st.Tensor.ones(5, 1)).sum().backward()
    assert values.grad.data() == [rows.count(row) for row in at[0]]


def test_selecting_rows_checks_them():
    matrix = st.SparseMatrix.from_edges([(0, 1)])
    for rows in ([], [[0, 1], [1, 0]]):
        with pytest.raises(st.InvalidArgument, match="rows"):
            matrix.index_select(rows)
    for row in (-1, 2):
        with pytest.raises(st.OutOfRange, match=f"position 1: got {row}"):
            matrix.index_select([0, row])


@pytest.mark.parametrize("name", LAYERS)
def test_a_sampled_batch_takes_sparse_features(name):
    layer, whole = LAYERS[name](), st.SparseMatrix.from_edges(random_edges(60, 70), 60)
    features = st.SparseMatrix.from_coo(*random_edges((60, 4), 90).T, [0.2] * 90, (60, 4))
    nodes, (block,) = whole.sample_neighbors([5, 17, 5, 0], [-1])
    found = values_and_gradients([layer], layer(features.index_select(nodes), block))
    expected = values_and_gradients([layer], layer(features.to_dense(), whole)[[5, 17, 5, 0]])
    np.testing.assert_allclose(found, expected, atol=1e-5)


def test_sampled_sums_are_unbiased_and_keep_the_self_loop():
    hub = [(3, i) for i in range(9) if i != 3]
    whole = st.SparseMatrix.from_edges(hub, weights=list(range(1, 9)), self_loops=True)
    nodes, (block,) = whole.sample_neighbors([3] * 4000, [2], seed=0)
    rows = np.zeros((4000, 9))
    np.add.at(rows.T, nodes.data(), block.to_scipy().T.toarray())
    assert ((rows != 0).sum(1) == 3).all()
    assert (rows[:, 3] == 1).all()
    # Each neighbour is drawn with probability 1/4, so a mean's relative deviation is 0.027.
    np.testing.assert_allclose(rows.mean(0), whole.to_dense().numpy()[3], rtol=0.12)


def test_sampling_is_seeded_and_checks_its_arguments():
    whole = st.SparseMatrix.from_edges(random_edges(200, 3000))
    first, again, other = (whole.sample_neighbors([1, 2], [3, 3], seed)[0] for seed in (1, 1, 2))
    assert first.data() == again.data() != other.data()
    isolated = st.SparseMatrix.from_edges([(0, 1)], 3).sample_neighbors([2], [3])
    assert (isolated[0].data(), isolated[1][0].nnz) == ([2], 0)
    for targets, fanouts in [([], [2]), ([1], []), ([1], [0]), ([1], [-2])]:
        with pytest.raises(st.InvalidArgument):
            whole.sample_neighbors(targets, fanouts)
    with pytest.raises(IndexError, match="got 200"):
        whole.sample_neighbors([200], [2])
