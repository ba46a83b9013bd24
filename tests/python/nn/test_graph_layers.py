"""Graph layers and entailment cones, against the papers' formulas in float64."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

# Node 5 is isolated.
EDGES = [(0, 1), (0, 2), (0, 3), (1, 2), (3, 4), (0, 1)]


def norm(x):
    return np.linalg.norm(x, axis=-1, keepdims=True).clip(1e-30)


def expmap0(v, k):
    return np.tanh(k**0.5 * norm(v)) * v / (k**0.5 * norm(v))


def logmap0(x, k):
    return np.arctanh(k**0.5 * norm(x)) * x / (k**0.5 * norm(x))


def mobius_add(x, y, k):
    xx, yy, xy = (k * (a * b).sum(-1, keepdims=True) for a, b in ((x, x), (y, y), (x, y)))
    return ((1 + 2 * xy + yy) * x + (1 - xx) * y) / (1 + 2 * xy + xx * yy)


def attention(h, own, other, dense):
    scores = h @ own[:, None] + (h @ other)[None]
    powers = np.exp(np.where(scores > 0, scores, 0.2 * scores)) * (dense != 0)
    return powers / powers.sum(1, keepdims=True).clip(1e-30)


def graph_conv(p, x, dense):
    return dense @ x @ p["weight"] + p["bias"]


def graph_attention(p, x, dense):
    vectors = p["attention_self"].T, p["attention_neighbour"].T
    heads = zip(np.split(x @ p["weight"], len(vectors[0]), 1), *vectors, strict=True)
    return np.hstack([attention(h, a, b, dense) @ h for h, a, b in heads]) + p["bias"]


def hyperbolic(p, x, dense, euclidean_input=False):
    k = np.exp(p["in"].item()) if "in" in p else 0.5
    k_out = np.exp(p["out"].item()) if "out" in p else k
    product = (x if euclidean_input else logmap0(x, k)) @ p["weight"]
    h = mobius_add(expmap0(product, k), expmap0(p["bias"], k), k)
    if "attention_self" not in p:
        return expmap0(np.maximum(dense @ logmap0(h, k), 0), k_out)

    vectors = p["attention_self"][:, 0], p["attention_neighbour"][:, 0]
    weights = attention(k**0.5 * logmap0(h, k), *vectors, dense)
    # The conformal factors of the logarithm and the exponential at h_i cancel.
    towards = logmap0(mobius_add(-h[:, None], h[None], k), k)
    y = mobius_add(h, expmap0((weights[..., None] * towards).sum(1), k), k)
    return expmap0(np.maximum(logmap0(y, k), 0), k_out)


def learnable():
    return {"ball": nn.LearnableBall(-0.7, "in"), "output_ball": nn.LearnableBall(-1.6, "out")}


LAYERS = {
    "conv-wider": (lambda: nn.GraphConv(3, 4), graph_conv),
    "conv-narrower": (lambda: nn.GraphConv(3, 2), graph_conv),
    "attention": (lambda: nn.GraphAttention(3, 4, heads=2), graph_attention),
    "hgcn": (lambda: nn.HyperbolicGraphConv(3, 4, st.PoincareBall(-0.5)), hyperbolic),
    "hgcn-learnable": (lambda: nn.HyperbolicGraphConv(3, 4, **learnable()), hyperbolic),
    "hgcn-features": (
        lambda: nn.HyperbolicGraphConv(3, 4, nn.LearnableBall(-2, "in"), euclidean_input=True),
        lambda *given: hyperbolic(*given, euclidean_input=True),
    ),
    "hgat": (lambda: nn.HyperbolicGraphAttention(3, 4, st.PoincareBall(-0.5)), hyperbolic),
    "hgat-learnable": (lambda: nn.HyperbolicGraphAttention(3, 4, **learnable()), hyperbolic),
}


def short_name(name):
    """A curvature goes by the name of its ball."""
    layer, parameter = name.rpartition(".")[2].split("::")
    return layer if parameter == "log_curvature" else parameter


def numerical_gradient(function, array):
    out = np.zeros_like(array)
    for at in np.ndindex(array.shape):
        before, values = array[at], []
        for step in (1e-6, -1e-6):
            array[at] = before + step
            values.append(function())
        array[at], out[at] = before, (values[0] - values[1]) / 2e-6
    return out


@pytest.mark.parametrize("self_loops", [False, True])
@pytest.mark.parametrize("name", LAYERS)
def test_layers_and_their_gradients_equal_the_formulas(name, self_loops):
    st.manual_seed(0)
    make, formula = LAYERS[name]
    layer, x = make(), (0.2 * st.Tensor.randn(6, 3)).requires_grad_()
    with st.no_grad():
        layer.bias.copy_(0.2 * st.Tensor.randn(*layer.bias.shape))
    adjacency = st.SparseMatrix.from_edges(EDGES, 6, self_loops=self_loops, normalize="row")
    y = layer(x, adjacency)
    g = st.Tensor.randn(*y.shape)
    y.backward(g)

    tensors = {"x": x} | {short_name(name): value for name, value in layer.named_parameters()}
    p = {key: tensor.numpy().astype(float) for key, tensor in tensors.items()}
    dense = adjacency.to_dense().numpy().astype(float)
    np.testing.assert_allclose(y.numpy(), formula(p, p["x"], dense), atol=1e-6)
    for key, tensor in tensors.items():
        expected = numerical_gradient(lambda: (formula(p, p["x"], dense) * g.numpy()).sum(), p[key])
        np.testing.assert_allclose(tensor.grad.numpy(), expected, atol=2e-5, err_msg=key)


@pytest.mark.parametrize("name", LAYERS)
def test_layers_take_a_graph_without_edges(name):
    layer = LAYERS[name][0]()
    y = layer(0.1 * st.Tensor.ones(2, 3), st.SparseMatrix.from_edges([], 2))
    y.sum().backward()
    assert np.isfinite(y.numpy()).all()
    assert np.isfinite(layer.weight.grad.numpy()).all()


@pytest.mark.parametrize("name", LAYERS)
def test_layers_are_copied_pickled_and_saved(name, tmp_path):
    make = LAYERS[name][0]
    layer, loaded = make(), make()
    x, adjacency = 0.2 * st.Tensor.randn(6, 3), st.SparseMatrix.from_edges(EDGES, 6)
    layer(x, adjacency).sum().backward()
    optim.SGD(layer.parameters(), 0.1).step()
    layer.save(tmp_path / "layer")
    loaded.load(tmp_path / "layer")
    for twin in (loaded, copy.deepcopy(layer), pickle.loads(pickle.dumps(layer))):
        assert repr(twin) == repr(layer)
        assert twin(x, adjacency).data() == layer(x, adjacency).data()


def test_a_shared_ball_stays_shared_in_a_copy():
    ball = nn.LearnableBall(-0.5, rim=0.996)
    layers = nn.ModuleList([nn.HyperbolicGraphConv(2, 2, ball, bias=False) for _ in range(2)])
    twin = pickle.loads(pickle.dumps(layers))
    assert len(twin.parameters()) == len(layers.parameters()) == 3
    assert twin[0].ball is twin[1].output_ball
    assert twin[0].ball.rim() == 0.996


@pytest.mark.parametrize("kind", [nn.GraphAttention, nn.HyperbolicGraphConv])
def test_dropout_acts_in_training_alone(kind):
    layer, x = kind(3, 8, dropout=0.5), 0.2 * st.Tensor.randn(6, 3)
    adjacency = st.SparseMatrix.from_edges(EDGES, 6)
    assert layer(x, adjacency).data() != layer(x, adjacency).data()
    assert layer.eval()(x, adjacency).data() == layer(x, adjacency).data()


def test_wrong_arguments_of_layers_raise():
    layer, adjacency = nn.GraphConv(3, 2), st.SparseMatrix.from_edges(EDGES, 6)
    with pytest.raises(st.InvalidArgument, match=r"adjacency.*got \(6, 6\), expected \(5, 5\)"):
        layer(st.Tensor(5, 3), adjacency)
    with pytest.raises(st.InvalidArgument, match="expected 3 columns"):
        layer(st.Tensor(6, 2), adjacency)
    with pytest.raises(TypeError, match="from_edges"):
        layer(st.Tensor(6, 3), np.array(EDGES))
    with pytest.raises(st.Unsupported, match="needs an adjacency matrix"):
        nn.Sequential([layer])(st.Tensor(6, 3))
    with pytest.raises(st.InvalidArgument, match="among 2 heads"):
        nn.GraphAttention(3, 3, heads=2)


def cone_energy(x, y, k):
    """Equations 26, 28 and 33 of Ganea et al. (2018)."""
    x, y = x * k**0.5, y * k**0.5
    xx, yy, xy = ((a * b).sum(1, keepdims=True) for a, b in ((x, x), (y, y), (x, y)))
    cosine = (xy * (1 + xx) - xx * (1 + yy)) / (
        norm(x) * norm(x - y) * np.sqrt(1 + xx * yy - 2 * xy)
    )
    return np.maximum(np.arccos(cosine) - np.arcsin(np.minimum(0.1 * (1 - xx) / norm(x), 1)), 0)


@pytest.mark.parametrize("k", [1.0, 0.3])
def test_the_cone_loss_and_its_gradient_equal_the_papers(k):
    rng = np.random.default_rng(0)
    parents = expmap0(rng.standard_normal((40, 3)) * rng.random((40, 1)), k)
    children = mobius_add(parents, 0.5 * parents + 0.1 * rng.standard_normal((40, 3)), k)
    pairs = np.hstack([parents, children]).astype("f4").astype(float)
    labels = rng.integers(0, 2, (40, 1))

    def expected():
        energy = cone_energy(pairs[:, :3], pairs[:, 3:], k)
        return (labels * energy + (1 - labels) * np.maximum(0.5 - energy, 0)).mean()

    loss = nn.EntailmentConeLoss(-k, margin=0.5)
    assert loss(pairs, labels).item() == pytest.approx(expected(), rel=1e-5)
    gradient = numerical_gradient(expected, pairs)
    np.testing.assert_allclose(loss.backward(pairs, labels).numpy(), gradient, rtol=1e-4, atol=1e-5)
    _, weighted = loss.weighted(pairs, labels, np.full(40, 2.0))
    np.testing.assert_allclose(weighted.numpy(), gradient, rtol=1e-4, atol=1e-5)

    # A table returns the two points of a pair along an axis.
    looked_up, gradient = pairs.reshape(40, 2, 3), gradient.reshape(40, 2, 3)
    assert loss(looked_up, labels[:, 0]).item() == pytest.approx(expected(), rel=1e-5)
    for found in loss.backward(looked_up, labels), loss.weighted(looked_up, labels, [2] * 40)[1]:
        np.testing.assert_allclose(found.numpy(), gradient, rtol=1e-4, atol=1e-5)


def test_cones_have_finite_gradients_in_degenerate_places():
    parents = st.Tensor([[0, 0], [0.5, 0], [-0.5, -0.1], [0.5, 0], [0.099, 0]], requires_grad=True)
    children = st.Tensor([[0.3, 0.1], [0.9, 0], [-0.5, -0.1], [0.2, 0], [2, 0]], requires_grad=True)
    energy = nn.entailment_energy(parents, children)
    energy.sum().backward()
    assert energy.data() == pytest.approx([0, 0, 0, np.pi - np.arcsin(0.15), 0])
    assert abs(np.hstack([parents.grad.numpy(), children.grad.numpy()])).max() < 10


def test_the_cone_loss_refuses_odd_columns_and_other_labels():
    with pytest.raises(st.InvalidArgument, match="side by side"):
        nn.EntailmentConeLoss()(st.Tensor(1, 3), st.Tensor(1, 1))
    with pytest.raises(st.InvalidArgument, match="labels in"):
        nn.EntailmentConeLoss()(st.Tensor(1, 4), st.Tensor([-1.0]))


def test_cones_take_a_learnable_ball():
    parent, child = st.Tensor([[0.25, 0.0]]), st.Tensor([[0.3, 0.15]])
    ball = nn.LearnableBall(-4.0)
    expected = nn.entailment_energy(parent, child, st.PoincareBall(-4.0)).item()
    assert nn.entailment_energy(parent, child, ball).item() == pytest.approx(expected, abs=1e-6)
    assert st.autograd.gradcheck(
        lambda _: nn.entailment_energy(parent, child, ball), ball.parameters()
    )


def test_sequential_says_that_it_takes_no_adjacency_matrix():
    with pytest.raises(st.Unsupported, match="adjacency matrix"):
        nn.Sequential(nn.GraphConv(3, 2))(st.Tensor(2, 3), st.SparseMatrix.from_edges([(0, 1)]))
