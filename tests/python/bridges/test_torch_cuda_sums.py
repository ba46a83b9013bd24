"""The layers that sum over points, on a real NVIDIA GPU, with every size of a team of threads."""

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

import torch_stress_checks as checks  # noqa: E402
from torch_stress_checks import Net, features  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
on_both_manifolds = pytest.mark.parametrize("kind", [Lorentz, PoincareBall])

# These widths give teams of 1, 2, 8, 32, 64, 128 and 256 threads.
WIDTHS = 3, 9, 64, 200, 513, 1025, 2049
BATCHES = [(rows, width) for width in WIDTHS for rows in (3, 261, 1_500_000 // (width + 8) + 1)]

VIEWS = {
    "every other token": lambda x: x[:, ::2],
    "the first token": lambda x: x[:, 0],
    "columns first": lambda x: x.movedim(-1, 0).contiguous().movedim(0, -1),
    "expanded": lambda x: x[:1].expand(4, -1, -1),
}
CENTROID_OPERANDS = {  # from three sets of points, with five rows of weights each
    "no weights": lambda x, weights: (x, None),
    "strided weights": lambda x, weights: (x, weights[:, 1]),
    "shared weights": lambda x, weights: (x, weights[0, 0]),
    "matrices": lambda x, weights: (x, weights),
    "a sparse matrix": lambda x, weights: (x[0], weights[0].detach().to_sparse()),
}


def off_centre(rows, width):
    return features(rows, width) + features(width, norm=0.8)


@pytest.mark.parametrize(("rows", "width"), BATCHES)
@pytest.mark.parametrize("is_training", [False, True])
def test_a_batch_norm_repeats_exactly(rows, width, is_training):
    net = checks.batch_norm(width).train(is_training)
    assert "batch_norm.batch_slopes" in checks.check_repeats(net, [off_centre(rows, width)])


@pytest.mark.parametrize("view", VIEWS)
def test_a_batch_norm_of_a_view(view):
    net = checks.batch_norm(200, lambda net, x: net.part(VIEWS[view](x)).mean(0))
    checks.check_once(net, [features(6, 7, 200)])


@on_both_manifolds
@pytest.mark.parametrize(
    ("rows", "width"),
    [(140_001, 2), (3, 2), (65, 16), (9001, 100), (3, 600), (2051, 600), (515, 2100)],
)
def test_a_gyromidpoint_with_a_column_of_weights_repeats_exactly(kind, rows, width):
    inputs = [off_centre(rows, width), features(rows, 3)]
    kernels = checks.check_repeats(checks.gyromidpoint(kind), inputs)
    assert "midpoints.midpoint_sums_gradient" in kernels


@on_both_manifolds
def test_a_gyromidpoint_of_transposed_points(kind):
    def view(x, weights):
        return x.T.contiguous().T, weights[0, 0].expand(len(x)) + 0.1 * weights[:, 2]

    checks.check_once(checks.gyromidpoint(kind, view), [features(65, 16) + 0.2, features(65, 3)])


@pytest.mark.parametrize("width", [3, 24, 128, 1030])
@pytest.mark.parametrize("window", [(7, 1, 3), (2, 2, 0), ((3, 2), (2, 3), (1, 0))], ids=str)
def test_pooling_repeats_exactly(width, window):
    """A window has more or fewer points than its team has threads."""
    net = Net(lambda space: nn.LorentzAvgPool2d(*window, manifold=space))
    assert "windows.window_sums_gradient" in checks.check_repeats(net, [features(3, 19, 14, width)])


@pytest.mark.parametrize(("points", "width"), [(17, 3), (5000, 3), (16, 24), (49, 24), (197, 1030)])
@pytest.mark.parametrize("operands", CENTROID_OPERANDS)
def test_centroids_of_sets_that_several_teams_share(points, width, operands):
    def call(net, x, weights):
        return nn.lorentz_centroid(*CENTROID_OPERANDS[operands](x, weights.abs()), net.space)

    checks.check_once(Net(call=call), [features(3, points, width), features(3, 5, points)])


@on_both_manifolds
def test_cones_of_many_pairs(kind):
    checks.check_once(checks.cones_of_all_pairs(kind), [features(700, 64)], 2e-3)


@on_both_manifolds
def test_frechet_means_of_many_sets(kind):
    inputs = [features(300, 11, 40), features(300, 11)]
    checks.check_once(checks.densities_around_means(kind), inputs, 1e-3)
