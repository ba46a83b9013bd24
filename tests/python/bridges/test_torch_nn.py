"""The layers of spiraltorch.torch.nn against their formulas in mpmath, and their conventions."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import copy
import io
import math
import re
import runpy
import warnings
from typing import Any
from unittest import mock

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn.attention import SDPBackend, sdpa_kernel  # noqa: E402
from torch_attention_checks import check_a_step_reads_the_cache_in_place  # noqa: E402
from torch_nn_cases import (  # noqa: E402
    DEVICE,
    KINDS,
    LAYERS,
    case_of,
    gradient_error,
    outcome,
    point_sets,
    relative_error,
    seed_of,
)
from torch_nn_formulas import errors  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402

assert_close = torch.testing.assert_close
# The radius up to which the guide states that gradients are within 1%.
RADII = dict.fromkeys(LAYERS, 10) | {"attention": 9, "multihead": 7, "encoder": 7}


@pytest.fixture(autouse=True)
def seeded() -> None:
    torch.manual_seed(0)


def points(*shape: int) -> Any:
    """Points of the hyperboloid; the last size counts spatial coordinates."""
    return nn.add_time(torch.randn(shape))


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.parametrize("learnable", [False, True])
def test_float64_equals_the_formula_at_any_curvature(name: str, learnable: bool) -> None:
    case = case_of(name, "clustered", 1.5, curvature=-0.7, learnable=learnable).double()
    assert max(errors(case, outcome(case))) < 1e-11


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.parametrize("radius", [1, 3, 5, 7])
def test_float32_is_within_a_percent_of_the_formula(name: str, radius: float) -> None:
    for kind in KINDS:
        case = case_of(name, kind, radius)
        assert max(errors(case, outcome(case))) < 0.01, kind


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.filterwarnings("ignore:.*far from the origin")
def test_float32_gradients_hold_up_to_the_documented_radius(name: str) -> None:
    for seed, kind in enumerate(KINDS * 2):
        for radius in {*range(2, RADII[name], 2), RADII[name]}:
            case = case_of(name, kind, radius, seed=seed, learnable=True)
            with sdpa_kernel(SDPBackend.MATH):
                expected = outcome(case.double())
            assert gradient_error(case, outcome(case), expected) < 0.01, (kind, radius)


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.filterwarnings("ignore:.*far from the origin")
def test_results_and_gradients_are_finite_from_the_origin_to_radius_15(name: str) -> None:
    for kind in KINDS:
        for radius in (9, 12, 15):
            case = case_of(name, kind, radius, learnable=True)
            assert all(x.isfinite().all() for x in outcome(case)), (kind, radius)
    for rows in (case.inputs[0] * 0, case.inputs[0][:1].expand_as(case.inputs[0])):
        coinciding = case._replace(inputs=[rows] * len(case.inputs))
        assert all(x.isfinite().all() for x in outcome(coinciding))


@pytest.mark.parametrize("name", ["attention", "multihead", "encoder"])
def test_attention_is_accurate_or_warns(name: str) -> None:
    for seed, kind in enumerate(KINDS * 2):
        for radius in range(7, 16):
            case = case_of(name, kind, radius, seed=seed)
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("always")
                found = outcome(case)
            if caught:
                assert radius > 7
                assert "LorentzLayerNorm" in str(caught[0].message)
            else:
                assert gradient_error(case, found, outcome(case.double())) < 0.01, (kind, radius)


@pytest.mark.parametrize("name", [name for name in LAYERS if name != "batch_norm"])
def test_leading_axes_are_independent(name: str) -> None:
    first, second = (case_of(name, seed=seed) for seed in (0, 1))
    pairs = zip(first.inputs, second.inputs, strict=True)
    found = first(*(torch.stack(pair).expand(3, -1, -1, -1) for pair in pairs))
    assert_close(found[2], torch.stack([first(*first.inputs), first(*second.inputs)]))


@pytest.mark.parametrize("name", [name for name in LAYERS if name != "attention"])
def test_state_dict_restores_weights_and_curvature(name: str) -> None:
    case, other = case_of(name, curvature=-0.5), case_of(name, seed=1)
    case(*case.inputs)  # changes the running statistics
    stored = io.BytesIO()
    torch.save(case.layer.state_dict(), stored)
    other.layer.load_state_dict(torch.load(io.BytesIO(stored.getvalue())))
    for one in (case, other):
        one.layer.eval()
    assert_close(other(*case.inputs), case(*case.inputs))


@pytest.mark.parametrize("name", LAYERS)
def test_autocast_keeps_float32_results(name: str) -> None:
    case = case_of(name, "clustered", 2, learnable=True)

    def in_half_precision(*inputs: Any) -> Any:
        with torch.autocast(DEVICE, torch.bfloat16):
            return case(*inputs)

    found, expected = outcome(case, in_half_precision), outcome(case)
    has_half_products = name in ("linear", "multihead", "encoder")
    follows_autocast = DEVICE == "cuda" and name.endswith("mlr")
    assert found[0].dtype is torch.float32
    bound = 0.1 if has_half_products else 0.01 if follows_autocast else 1e-6
    assert relative_error(found, expected) < bound


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
@needs_compiler
def test_compile_makes_one_graph_that_is_accurate_near_and_far(name: str) -> None:
    torch._dynamo.reset()
    case = case_of(name, "peaked", 1, learnable=True)
    compiled = torch.compile(case.__call__, backend="aot_eager", fullgraph=True)
    for radius in (1, 7):
        moved = case._replace(inputs=case_of(name, "peaked", radius).inputs)
        assert gradient_error(moved, outcome(moved, compiled), outcome(moved.double())) < 0.01


@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
@needs_compiler
def test_compiled_attention_takes_a_second_shape() -> None:
    """The second call makes the sizes symbolic. Its points take the float64 branch."""
    torch._dynamo.reset()
    layer = nn.LorentzMultiheadAttention(4, 2).eval()
    compiled = torch.compile(layer, backend="eager", fullgraph=True)
    for x in (points(4, 7, 4), nn.add_time(30 * torch.randn(3, 5, 4))):
        assert_close(compiled(x)[0], layer(x)[0])


def test_distributed_data_parallel_reduces_every_parameter() -> None:
    space = Lorentz(learnable=True)
    block = nn.LorentzTransformerEncoderLayer(4, 2, 8, 0.0, manifold=space)
    head = nn.LorentzMLR(4, 3, manifold=space)
    model = torch.nn.Sequential(block, nn.LorentzBatchNorm(4, manifold=space), head)
    alone, x, group = copy.deepcopy(model), points(2, 5, 4), torch.distributed
    group.init_process_group("gloo", store=group.HashStore(), rank=0, world_size=1)
    try:
        for module in (torch.nn.parallel.DistributedDataParallel(model), alone) * 2:
            module(x).square().sum().backward()
    finally:
        group.destroy_process_group()
    assert_close(*([p.grad for p in module.parameters()] for module in (model, alone)))


@pytest.mark.parametrize("name", ["encoder", "lorentz_mlr", "poincare_fc", "contrastive", "cones"])
def test_manifolds_of_the_geoopt_interface_give_the_same_results(name: str) -> None:
    case = case_of(name, curvature=-0.5)
    other = copy.deepcopy(case)
    space = geoopt.PoincareBall(0.5) if name == "poincare_fc" else geoopt.Lorentz(2.0)
    for module in list(other.layer.modules()):
        if hasattr(module, "manifold"):
            module.manifold = space.to(DEVICE)
    assert_close(other(*case.inputs), case(*case.inputs))


def test_masks_hide_keys_as_if_they_were_absent() -> None:
    layer = nn.LorentzMultiheadAttention(4, 2, kdim=3, vdim=5)
    query, key, value = points(2, 4, 4), points(2, 6, 3), points(2, 6, 5)
    hidden = torch.arange(6) >= 4
    expected = layer(query, key[:, :4], value[:, :4])[0]
    masks = [
        {"key_padding_mask": hidden.expand(2, 6)},
        {"attn_mask": hidden.expand(4, 6)},
        {"attn_mask": hidden.expand(2 * 2, 4, 6)},
        {"attn_mask": torch.zeros(4, 6).masked_fill(hidden, -math.inf)},
    ]
    for mask in masks:
        assert_close(layer(query, key, value, **mask)[0], expected)
    found = nn.lorentz_attention(key, key, value, ~hidden)
    assert_close(found, nn.lorentz_attention(key, key[:, :4], value[:, :4]))


@pytest.mark.parametrize("padding", [None, torch.zeros(2, 5, dtype=torch.bool)])
def test_causal_attention_sees_only_the_past(padding: Any) -> None:
    layer, x = nn.LorentzTransformerEncoderLayer(4, 2, 8, 0.0, norm_first=True), points(2, 5, 4)
    found = layer(x, src_key_padding_mask=padding, is_causal=True)
    assert_close(found[:, 2], layer(x[:, :3])[:, 2])


def test_a_query_without_keys_has_finite_gradients() -> None:
    layer, x = nn.LorentzMultiheadAttention(4, 2), points(2, 3, 4).requires_grad_()
    padding = torch.tensor([[False] * 3, [True] * 3])
    result, weights = layer(x, key_padding_mask=padding, need_weights=True)
    result.sum().backward()
    assert_close(weights.sum(-1), (~padding).float())
    assert all(t.grad.isfinite().all() for t in (x, *layer.parameters()))


def test_attention_weights_are_a_softmax_of_squared_minkowski_distances() -> None:
    layer, x = nn.LorentzMultiheadAttention(4, 1, batch_first=False), points(5, 2, 4)
    q, k = (nn.add_time(project(x[:, 0])) for project in (layer.q_proj, layer.k_proj))
    squares = (q[:, None] - k).square()
    expected = ((2 * squares[..., 0] - squares.sum(-1)) / layer.temperature).softmax(-1)
    result, weights = layer(x, need_weights=True)
    assert_close(weights[0], expected)
    assert_close(result[:, 1], layer(x[:, 1])[0])


def test_dropout_acts_in_training_only_and_stays_on_the_hyperboloid() -> None:
    layer, x = nn.LorentzTransformerEncoderLayer(4, 2, 8, 0.5), points(2, 5, 4)
    first, second = layer(x), layer(x)
    assert not torch.allclose(first, second)
    assert_close(first, nn.add_time(first[..., 1:]))
    assert_close(layer.eval()(x), layer(x))


def test_batch_norm_in_evaluation_uses_the_running_statistics() -> None:
    layer, x = nn.LorentzBatchNorm(4, momentum=1.0), nn.add_time(torch.randn(3, 7, 4) + 2)
    trained = layer(x)
    assert_close(layer.running_mean, nn.lorentz_centroid(x.flatten(0, 1))[1:])
    assert_close(layer.eval()(x[:1, :1]), trained[:1, :1])


def test_the_centroid_of_two_points_is_their_midpoint() -> None:
    x = points(3, 4)
    found = nn.lorentz_centroid(x, torch.tensor([True, True, False]))
    assert_close(found, Lorentz().geodesic(x[0], x[1], 0.5))


@pytest.mark.parametrize("layout", ["clone", "to_sparse", "to_sparse_csr"])
@pytest.mark.parametrize("radius", [1.0, 4.0, 11.0])
@pytest.mark.filterwarnings("ignore:Sparse CSR")
def test_a_matrix_of_weights_gives_a_centroid_for_each_row(layout: str, radius: float) -> None:
    """The points are a tight cluster, whose sums cancel most. The last row has no weight."""
    centre = torch.tensor([math.sinh(radius) / 2, 0, 0, 0])
    inputs = centre + 0.1 * torch.randn(50, 4), torch.rand(7, 50) * (torch.rand(7, 50) < 0.3)
    inputs[1][-1] = 0

    def by_matrix(space: Any, weights: Any) -> Any:
        manifold = Lorentz(-4.0)
        found = nn.lorentz_centroid(
            nn.add_time(space, manifold), getattr(weights, layout)(), manifold
        )
        assert found[-1].tolist() == [0.5, 0, 0, 0, 0]
        return found[:-1]

    def by_formula(space: Any, weights: Any) -> Any:
        time = (0.25 + space.double().square().sum(-1, keepdim=True)).sqrt()
        sums = weights[:-1].double() @ torch.cat((time, space), -1)
        return (sums / (2 * (sums[:, :1] ** 2 - sums[:, 1:].square().sum(-1, True)).sqrt())).float()

    results = []
    for function in by_matrix, by_formula:
        space, weights = (x.clone().requires_grad_() for x in inputs)
        found = function(space, weights)
        found.sum().backward()
        results.append((found, space.grad, weights.grad * (weights > 0)))
    for found, expected in zip(*results, strict=True):
        assert (found - expected).abs().max() < 0.01 * expected.abs().max()


def test_matrices_of_weights_broadcast() -> None:
    x, weights = points(2, 5, 3), torch.rand(1, 4, 5)
    expected = nn.lorentz_centroid(x[:, None].expand(2, 4, 5, 4), weights.expand(2, 4, 5))
    assert_close(nn.lorentz_centroid(x, weights), expected)


@pytest.mark.parametrize("factor", [0.7, 1.2])
def test_a_factor_scales_the_aperture_of_a_cone(factor: float) -> None:
    parent = nn.add_time(torch.tensor([2.0, 0]))
    children = nn.add_time(torch.tensor([[5.0, 0], [1, 0]]))  # straight outward, and inward
    found = nn.EntailmentConeLoss(0.5, aperture_factor=factor).energy(parent, children)
    assert_close(found, torch.tensor([0, math.pi - factor * math.asin(0.5)]))


def test_an_activation_may_have_weights_in_half_precision() -> None:
    layer, space = nn.LorentzActivation(torch.nn.PReLU()).bfloat16(), torch.tensor([[2.0, -8.0]])
    assert_close(layer(nn.add_time(space)), torch.tensor([[3.0, 2.0, -2.0]]))


@pytest.mark.parametrize("name", ["relu", "gelu"])
def test_a_linear_layer_takes_the_name_of_an_activation(name: str) -> None:
    layer, x = nn.LorentzLinear(3, 4, activation=name), points(5, 3)
    space = getattr(torch.nn.functional, name)(x @ layer.weight.T + layer.bias)
    assert_close(layer(x)[:, 1:], space)


def test_the_advice_for_features_keeps_the_first_one() -> None:
    features = torch.tensor([[-0.6, 0.8]])
    with pytest.raises(ValueError, match="add_time or ClippedExpmap0"):
        nn.EntailmentConeLoss()(features, features)
    expected = torch.tensor([[math.cosh(1), -0.6 * math.sinh(1), 0.8 * math.sinh(1)]])
    assert_close(nn.ClippedExpmap0()(features), expected)
    assert_close(Lorentz().expmap0(torch.nn.functional.pad(features, (1, 0))), expected)


def test_a_step_with_cached_keys_reads_them_in_place() -> None:
    check_a_step_reads_the_cache_in_place()


def test_an_average_of_points_is_refused_with_advice_that_works() -> None:
    average = nn.add_time(torch.tensor([[2.0, 0], [0, 2]])).mean(0)
    with pytest.raises(ValueError, match="manifold.project"):
        nn.EntailmentConeLoss()(average, average)
    assert nn.EntailmentConeLoss()(*[Lorentz().project(average)] * 2) == 0


def test_the_contrastive_loss_with_targets_is_a_cross_entropy() -> None:
    x, y, target = points(3, 4), points(7, 4), torch.tensor([6, 0, 2])
    logits = -(x[:, :1] * y[:, 0] - x[:, 1:] @ y[:, 1:].T).acosh() / 0.5
    expected = torch.nn.functional.cross_entropy(logits, target)
    assert_close(nn.HyperbolicContrastiveLoss(0.5)(x, y, target), expected)


@pytest.mark.parametrize("loss", [nn.EntailmentConeLoss, nn.HyperbolicContrastiveLoss])
def test_losses_are_equal_in_both_models(loss: Any) -> None:
    x, y = points(5, 3), points(5, 3)
    in_ball = loss(manifold=PoincareBall())(*map(Lorentz().to_poincare, (x, y)))
    assert_close(in_ball, loss()(x, y))


@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
@pytest.mark.parametrize("space", [Lorentz, PoincareBall])
@pytest.mark.parametrize(("kind", "radius"), [("diffuse", 1), ("peaked", 6), ("clustered", 11)])
def test_cones_of_all_pairs_equal_those_of_each_pair(
    monkeypatch: pytest.MonkeyPatch, kind: str, radius: float, space: Any, dtype: Any
) -> None:
    """Among the pairs are the origin, equal points, and points on one line through the origin."""
    monkeypatch.setattr("spiraltorch.torch._fused.cones._LEAST_WORK", 0)
    loss = nn.EntailmentConeLoss(aperture_factor=0.8, manifold=space(-0.7, learnable=True)).double()
    x, y = point_sets(kind, radius, 40, 32)[:2]
    y[:4] = x[:4] * torch.tensor([[1], [2], [0.5], [-1]])
    x[4], y[5] = 0, 0
    if space is PoincareBall:
        x, y = (p / (1 + (1 + p.square().sum(1, True)).sqrt()) for p in (x, y))
    x, y = ((p / 0.7**0.5).to(dtype).view(2, 20, 32).requires_grad_() for p in (x, y))

    def results(arrange: Any) -> list[Any]:
        a, b = (p if space is PoincareBall else nn.add_time(p, loss.manifold) for p in (x, y))
        energy = loss.energy(*arrange(a[:, :, None], b[:, None]))
        leaves = x, y, *loss.parameters()
        weights = seed_of(energy)
        weights[0].diagonal()[:4] = 0  # the derivatives at these kinks would outweigh all others
        first = torch.autograd.grad(energy, leaves, weights, create_graph=True)
        return [energy, *first, *torch.autograd.grad(first[0], leaves[:2], seed_of(x))]

    expected = results(torch.broadcast_tensors)
    with mock.patch.object(torch, "einsum", wraps=torch.einsum) as product:
        found = results(lambda *points: points)
    assert product.called
    assert_close(found[0], expected[0], rtol=0, atol=1e-6 if dtype is torch.float32 else 1e-9)
    for ours, theirs in zip(found[1:], expected[1:], strict=True):
        assert relative_error([ours.detach()], [theirs.detach()]) < 1e-5


def test_cones_of_all_pairs_keep_no_coordinates_of_pairs() -> None:
    x, y = nn.add_time(torch.randn(2, 128, 512) / 20).requires_grad_()
    saved = []
    with torch.autograd.graph.saved_tensors_hooks(lambda t: saved.append(t) or t, lambda t: t):
        nn.EntailmentConeLoss().energy(x[:, None], y)
    assert max(t.numel() for t in saved) <= 128 * 513


def test_the_cone_loss_pushes_negative_pairs_to_the_margin() -> None:
    parent = nn.add_time(torch.tensor([2.0, 0]))
    children = nn.add_time(torch.tensor([[5.0, 0], [1, 0]]))  # straight outward, and inward
    loss, inward = nn.EntailmentConeLoss(0.1, 0.5, reduction="none"), math.pi - math.asin(0.1)
    assert_close(loss(parent, children), torch.tensor([0, inward]))
    assert_close(loss(parent, children, torch.tensor([False, False])), torch.tensor([0.5, 0]))


def test_a_parent_at_the_origin_entails_all_and_gets_no_gradient() -> None:
    ball, parent = PoincareBall(), torch.zeros(1, 4, requires_grad=True)
    loss = nn.EntailmentConeLoss(manifold=ball)(parent, ball.expmap0(torch.randn(20, 4)))
    loss.backward()
    assert loss.item() == 0
    assert_close(parent.grad, torch.zeros(1, 4))


def test_a_learnable_ball_refuses_points_far_outside() -> None:
    layer = nn.PoincareMLR(4, 2, manifold=PoincareBall(learnable=True))
    with pytest.raises(ValueError, match="expmap0"):
        layer(torch.full((1, 4), 12.0))


@pytest.mark.parametrize("name", ["linear", "lorentz_mlr", "encoder", "residual", "layer_norm"])
def test_an_empty_batch_gives_an_empty_result(name: str) -> None:
    case = case_of(name)
    assert len(case(*(x.expand(0, -1, -1) for x in case.inputs))) == 0


@pytest.mark.parametrize(
    ("call", "error", "message"),
    [
        ("nn.LorentzLinear(4, 2)(points(2, 3))", ValueError, "5 coordinates .time and 4 of space"),
        ("nn.LorentzLinear(3, 2)(torch.randn(9, 4))", ValueError, "make points with add_time"),
        ("nn.LorentzMLR(3, 2, manifold=Lorentz(-0.1))(points(9, 3))", ValueError, "same manifold"),
        ("nn.PoincareFC(3, 2)(torch.ones(2, 3))", ValueError, "norm 1.732.*expmap0"),
        ("nn.PoincareMLR(3, 2, manifold=Lorentz())", TypeError, "expected .*PoincareBall"),
        ("nn.LorentzLayerNorm(3)(torch.ones(2, 4).long())", st.DTypeError, "floating-point"),
        ("nn.LorentzLayerNorm(3)([1.0, 0, 0, 0])", TypeError, "got list"),
        ("nn.LorentzLinear(0, 2)", ValueError, "in_features: got 0"),
        ("nn.LorentzMultiheadAttention(5, 2)", ValueError, "multiple of num_heads"),
        ("nn.PoincareFC(3, 2, compute_dtype=torch.half)", ValueError, "compute_dtype"),
        ("nn.LorentzMultiheadAttention(2, 2, compute_dtype=torch.bfloat16)", ValueError, "float16"),
        ("nn.LorentzBatchNorm(3)(points(1, 3))", ValueError, "at least 2 points"),
        ("nn.LorentzResidual()(points(2, 3), points(3, 3))", ValueError, "broadcast"),
        ("nn.lorentz_attention(points(2, 3), points(2, 3), points(4, 3))", ValueError, "as many"),
        ("nn.lorentz_attention(*[points(2, 3)] * 3, torch.ones(3, 3))", ValueError, "attn_mask"),
        ("nn.HyperbolicContrastiveLoss()(points(2, 3), points(3, 3))", ValueError, "its row of y"),
        ("nn.EntailmentConeLoss()(*points(2, 3), torch.ones(()))", ValueError, "booleans"),
        ("nn.lorentz_centroid(points(2, 3), -torch.ones(2))", ValueError, "at least 0"),
        ("nn.lorentz_centroid(points(2, 3), -torch.eye(2).to_sparse())", ValueError, "at least 0"),
        ("nn.lorentz_centroid(points(2, 3), torch.eye(3))", ValueError, "2 columns"),
        ("nn.lorentz_centroid(points(2, 2, 3), torch.eye(2).to_sparse())", ValueError, "one set"),
    ],
)
def test_bad_input_raises_a_clear_error(call: str, error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=message):
        eval(call)


def test_the_examples_learn(root: Any, capsys: Any) -> None:
    runpy.run_path(root / "examples" / "lorentz_transformer.py")["main"](1)
    losses = [float(line.split()[-1]) for line in capsys.readouterr().out.splitlines()]
    assert max(losses) < 3.1  # uniform guesses among the letters have 3.5

    runpy.run_path(root / "examples" / "contrastive_cones.py")["main"](60)
    accuracies = re.findall(r"accuracy ([\d.]+)", capsys.readouterr().out)
    assert min(map(float, accuracies)) > 0.4
