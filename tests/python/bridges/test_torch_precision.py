"""Exported graphs of every layer and operation in float16, and with float64 computed as float32.

The expected values are those of eager calls, which other tests compare with formulas. CI runs the
rows of `QUICK`, and `tools/long_checks.sh deployment` the others, also in OpenVINO.
"""

import importlib.util
import math
import re
import subprocess
import sys

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
pytest.importorskip("onnxscript")
pytest.importorskip("onnxruntime")

from torch_deployment_rows import ROWS, Function, Model, as_in_onnx, open_sizes, table_of_guide  # noqa: E402
from torch_layers import WIDTH  # noqa: E402
from torch_nn_cases import point_sets, spread  # noqa: E402
from torch_precisions import in_float16, in_openvino, without_float64  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402

pytestmark = [
    needs_compiler,
    pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning"),
    pytest.mark.filterwarnings("ignore:.*(axis name|in training mode):UserWarning"),
]
LONG = pytest.mark.tier("deployment")
HAS_OPENVINO = importlib.util.find_spec("openvino") is not None

# The two columns of the guide: the error, and for each of its rows the radius up to which it holds.
COLUMNS = {"in float16": 0.02, "without float64": 0.005}
OTHERS, BALL = "layers, losses and operations of manifolds", "those of the ball, `WrappedNormal`"
ATTENTION, GEOOPT = "attention, transformer layers, centroids by a matrix", "geoopt's interface"
INNER, TRAINING = "`Lorentz.inner` and `proju`", "`LorentzBatchNorm` in training"
TRAINING_IN_BALL = "`PoincareBatchNorm` in training"
RADII = {
    OTHERS: (4, 10),
    BALL: (3, 10),
    GEOOPT: (3, 5),
    ATTENTION: (2, 3.5),
    INNER: (2, 5),
    "`HyperbolicBatchNorm` in training": (1, 3),
    "`HyperbolicConvNorm2d` in training": (1, 3),
    TRAINING: (1, 3),
    TRAINING_IN_BALL: (1, 3),
}
# The radius also bounds the results, which for these rows lie so many times as far out.
GROWTH = {"Lorentz.mobius_add": 2, "Lorentz.mobius_scalar": 1.1}
GROWTH |= dict.fromkeys(("Lorentz.expmap_transp", "Lorentz.retr_transp"), 1.25)
QUICK = ["LorentzAvgPool2d", "LorentzBatchNorm", "HyperbolicHead for inference"]


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def radii_of(name):
    """Those of the row of the guide that covers this row of the tests."""
    groups = {
        GEOOPT: name.startswith("geoopt"),
        ATTENTION: re.search("ttention|Transformer|centroid matrix", name),
        INNER: name in ("Lorentz.inner", "Lorentz.proju"),
        TRAINING_IN_BALL: name.startswith("PoincareBatchNorm in training"),
        TRAINING: ROWS[name].is_training,
        BALL: ROWS[name].space is PoincareBall
        or name in ("Lorentz.from_poincare", "WrappedNormal"),
        OTHERS: True,
    }
    return RADII[next(group for group, is_member in groups.items() if is_member)]


def far_inputs(name, radius, distribution):
    """Two sequences of 300 points at this radius, with tangent vectors of about the length 1."""
    row, radius = ROWS[name], radius / GROWTH.get(name, 1)
    inputs, is_ball = list(row.inputs_of(2, 300)), issubclass(row.space, PoincareBall)
    root = (1 / 0.7 if row.space is geoopt.Lorentz else 0.7) ** 0.5
    sets = iter(point_sets(distribution, radius, max(x.numel() for x in inputs), WIDTH))
    for i, ((kind, _), x) in enumerate(zip(row.roles(), inputs, strict=True)):
        if kind in ("point", "ball"):
            space = next(sets)[: x.numel() // WIDTH].reshape(x.shape)
            if name.endswith("expmap0"):
                space = torch.nn.functional.normalize(space, dim=-1) * radius
            elif is_ball or kind == "ball":
                space = space / (1 + (1 + space.square().sum(-1, True)).sqrt())
                space = space * (2 if kind == "point" else 1)  # the model halves a point
            inputs[i] = (space / root).float()
        elif kind == "vector" and is_ball:
            inputs[i] = x / math.cosh(radius / 2) ** 2
        elif kind == "features":
            inputs[i] = x * (0.25 if name.endswith("matvec") else math.sinh(radius) / 4)
    return tuple(inputs)


def error_of(found, expected):
    """The largest of all results, each relative to its largest element. NaN counts as infinite."""
    pairs = [(a, b) for a, b in zip(found, expected, strict=True) if b.is_floating_point()]
    return max(((a - b).abs().max() / b.abs().max()).nan_to_num(math.inf).item() for a, b in pairs)


def graph_of(model, example, sizes=None, is_program=False):
    if is_program:
        program = torch.export.export(model, (example,), dynamic_shapes=sizes)
        return torch.onnx.export(program, verbose=False).model_proto
    return torch.onnx.export(model, (example,), dynamic_shapes=sizes, verbose=False).model_proto


def test_the_guide_has_these_columns(root):
    header, _, *rows = table_of_guide(root)
    assert header[-2:] == [f"ONNX {title}, within {error:.1%}" for title, error in COLUMNS.items()]
    stated = {row[0]: row[-2:] for row in rows if row[0] != "`topk`"}
    assert stated == {name: [f"to radius {r}" for r in radii] for name, radii in RADII.items()}


CELLS = [
    pytest.param(
        name,
        way,
        marks=[]
        if name in QUICK and way == "module"
        else [LONG, pytest.mark.subject(name.split()[0])],
    )
    for name in ROWS
    for way in ("module", "learnable program")
    if (name, way) != ("topk", "learnable program")  # it needs SpiralTorch
]


@pytest.mark.parametrize(("name", "way"), CELLS)
def test_both_columns_are_within_their_error(name, way):
    """One export serves both, because it takes most of the time."""
    row, is_program = ROWS[name], way != "module"
    model = Model(row, learnable=is_program)
    graph = graph_of(model, row.inputs_of(3, 6), open_sizes(row, is_named=False), is_program)
    model = as_in_onnx(model)
    runners = [in_float16], [without_float64, *[in_openvino] * HAS_OPENVINO]

    failures = {}
    for column, radius, bound in zip(runners, radii_of(name), COLUMNS.values(), strict=True):
        batches = [far_inputs(name, radius, kind) for kind in ("diffuse", "clustered")]
        for runner in column:
            run = runner(graph)
            with torch.no_grad():
                error = max(error_of(run(inputs), model(inputs)) for inputs in batches)
            if error > bound:
                failures[runner.__name__] = error
    assert not failures


# Large inputs, and points that are farther out


def assert_right(function, inputs, runner, bound):
    model = Function(function).eval()
    with torch.no_grad():
        assert error_of(runner(graph_of(model, inputs))(inputs), model(inputs)) < bound


def test_an_image_of_more_pixels_than_float16_can_count_is_pooled():
    pixels = nn.add_time(torch.rand(1, 300, 300, 4) * 4 + 2)
    assert_right(nn.LorentzGlobalAvgPool2d(), (pixels,), in_float16, 0.01)


@LONG
@pytest.mark.parametrize("weight", [1e-3, 1, 1e3])
@pytest.mark.parametrize("count", [3, 100_000])
def test_a_long_sequence_with_weights_is_pooled_in_float16(weight, count):
    tokens = nn.add_time(torch.randn(1, 100_000, 4) + 2)
    weights = (torch.arange(100_000) < count) * float(weight)
    assert_right(nn.lorentz_centroid, (tokens, weights), in_float16, 0.01)


@LONG
def test_a_large_window_is_pooled_in_float16():
    pixels = nn.add_time(torch.rand(1, 32, 32, 4) * 4 + 2)
    assert_right(nn.LorentzAvgPool2d(16), (pixels,), in_float16, 0.01)


@pytest.mark.parametrize("curvature", [-0.01, pytest.param(-100.0, marks=LONG)])
def test_centroids_in_float16_take_other_curvatures(curvature):
    space = Lorentz(curvature)
    pool, join = nn.LorentzAvgPool1d(2, manifold=space), nn.LorentzResidual(manifold=space)
    join.requires_grad_(False)
    x, y = nn.add_time(spread(3, 80, 2).view(2, 1, 40, 2).float() / (-curvature) ** 0.5, space)
    assert_right(lambda x, y: torch.cat((pool(x), join(x, y)), 1), (x, y), in_float16, 0.02)


@LONG
def test_a_long_sequence_is_attended_in_float16():
    block = nn.LorentzTransformerEncoderLayer(32, 4, 64)
    assert_right(block, (nn.add_time(torch.randn(1, 2048, 32)),), in_float16, 0.02)


@LONG
@pytest.mark.skipif(not HAS_OPENVINO, reason="OpenVINO is not installed")
@pytest.mark.parametrize("is_causal", [False, True])
def test_openvino_compiles_attention_of_fixed_sizes(is_causal):
    block = nn.LorentzTransformerEncoderLayer(64, 4, 128).eval().requires_grad_(False)
    x = nn.add_time(torch.randn(2, 16, 64) / 8)
    assert_right(lambda x: block(x, is_causal=is_causal), (x,), in_openvino, 1e-4)


@LONG
def test_the_exported_centroid_of_no_points_is_the_origin():
    model, x = Function(nn.lorentz_centroid).eval(), nn.add_time(torch.randn(2, 5, 3))
    graph = graph_of(model, (x,), (({1: torch.export.Dim.DYNAMIC},),))
    (found,) = without_float64(graph)((x[:, :0].contiguous(),))
    assert found.tolist() == [[1, 0, 0, 0]] * 2


SPREAD = ("LorentzActivation", "LorentzAvgPool2d", "LorentzBatchNorm", "LorentzConv2d")
SPREAD += ("LorentzGlobalAvgPool2d", "LorentzLayerNorm", "LorentzLinear", "LorentzResidual")


@LONG
@pytest.mark.parametrize("name", SPREAD)
def test_spread_points_do_not_overflow_float16_to_radius_9(name):
    model, inputs = Model(ROWS[name], learnable=False), far_inputs(name, 9, "diffuse")
    with torch.no_grad():
        assert error_of(in_float16(graph_of(model, inputs))(inputs), model(inputs)) < 0.02


@LONG
@pytest.mark.parametrize("max_norm", [1.0, None])
@pytest.mark.parametrize("is_for_inference", [False, True])
def test_a_head_takes_large_features_and_zeros_in_float16(max_norm, is_for_inference):
    head = nn.HyperbolicHead(768, 10, max_norm=max_norm)
    x = torch.randn(4, 768) * torch.tensor([0, 1e-3, 1, 100])[:, None]
    assert_right(head.for_inference() if is_for_inference else head, (x,), in_float16, 0.01)


@LONG
@pytest.mark.parametrize(("runner", "radius"), [(in_float16, 3), (without_float64, 10)])
def test_batch_norm_centres_a_far_cluster(runner, radius):
    layer = nn.LorentzBatchNorm(4)
    points = nn.add_time(point_sets("clustered", radius, 300, 4)[0].float())
    torch.optim.swa_utils.update_bn([points], layer)
    assert_right(layer, (points,), runner, 0.02)


@LONG
@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
def test_a_far_midpoint_needs_no_float64(kind):
    """Errors of the ball's coordinates say little there, so this measures the distance."""
    space, points = kind(), nn.add_time(point_sets("clustered", 10, 50, 4)[0].float())
    points = points if kind is Lorentz else Lorentz().to_poincare(points)
    (found,) = without_float64(graph_of(Function(space.gyromidpoint), (points,)))((points,))
    assert space.dist(found, space.gyromidpoint(points.double())) < 0.01


# Distances of an embedding, and trained models


def assert_distances_are_right(points, ball, runner, is_program=False):
    graph = graph_of(Function(ball.dist_matrix).eval(), (points,), is_program=is_program)
    (found,) = runner(graph)((points,))
    assert (found - ball.dist_matrix(points)).abs().max() < 0.02
    assert found.diagonal().max() < 0.005


@pytest.mark.parametrize(
    ("runner", "is_program"),
    [
        (without_float64, False),
        *(pytest.param(in_openvino, is_program, marks=LONG) for is_program in (False, True)),
    ],
)
def test_the_distances_of_a_constructed_embedding_need_no_float64(mammals, runner, is_program):
    if runner is in_openvino:
        pytest.importorskip("openvino")
    table = st.Hierarchy.read(mammals).embed(dim=10, method="construct").to_torch()
    points = table.weight.detach()
    assert table.manifold.dist(points, torch.zeros(10)).max() > 10
    assert_distances_are_right(points, table.manifold, runner, is_program)


@LONG
@pytest.mark.parametrize("width", [2, 64, 768])
def test_the_distances_of_close_points_need_no_float64(width):
    centres = Lorentz().to_poincare(nn.add_time(spread(11, 20, width)))
    steps = torch.randn(10, 20, width) * torch.logspace(-9, -5, 10)[:, None, None] / width**0.5
    points = (centres + steps).flatten(0, 1).float()
    assert_distances_are_right(points, PoincareBall(), without_float64)


@LONG
def test_a_head_for_inference_is_quantised_like_a_linear_layer(tmp_path):
    import onnx
    from onnxruntime.quantization import quantize_dynamic

    x, sizes = torch.randn(2, 384), []
    for layer in nn.HyperbolicHead(384, 55).for_inference(), torch.nn.Linear(384, 55):
        graph = graph_of(Function(layer).eval(), (x,))
        del graph.graph.value_info[:]  # the quantiser transposes weights, but not their shapes
        quantize_dynamic(graph, tmp_path / "small.onnx")
        tensors = onnx.load(tmp_path / "small.onnx").graph.initializer
        sizes.append(sum(tensor.ByteSize() for tensor in tensors))
    assert sizes[0] < 1.1 * sizes[1] < 384 * 55 * 2


@LONG
@pytest.mark.parametrize("model", ["convolutional", "transformer"])
def test_a_trained_model_keeps_its_predictions_in_float16(root, model):
    pytest.importorskip("sklearn")
    command = [sys.executable, root / "bench/pytorch/accuracy_torch_half.py", "--only", model]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    kept = re.search(r"\| hyperbolic \| \d+ \| (\S+) ", done.stdout)
    assert kept and float(kept[1]) >= 0.99, done.stdout + done.stderr
