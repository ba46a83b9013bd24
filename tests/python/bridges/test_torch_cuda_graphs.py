"""Layers in CUDA graphs on a real NVIDIA GPU: a replay uses new values and new random numbers."""

import pytest
from kernel_cache import has_kernel, run_with_cache

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

import torch_stress_checks as checks  # noqa: E402
from torch_stress_checks import SINGLE, Net, features  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, WrappedNormal, nn  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
on_both_manifolds = pytest.mark.parametrize("kind", [Lorentz, PoincareBall])

FIRST_CAPTURE = """
import warnings
warnings.simplefilter("ignore")
import torch_stress_checks as checks
from spiraltorch.torch import nn

def block(space):
    return nn.LorentzTransformerEncoderLayer(32, 2, 64, 0.0, "gelu", manifold=space)

def context():
    return checks.in_bfloat16(cache_enabled=False)

checks.check_replays(checks.Net(block), [checks.features(3, 19, 32)], checks.HALF, context)
"""


def test_a_new_process_compiles_and_loads_kernels_during_a_capture(tmp_path):
    """Under bfloat16, attention warms up in float16, but is captured in float32."""
    run_with_cache(tmp_path, FIRST_CAPTURE)
    assert has_kernel(tmp_path, "torch_attention_half_heads")
    assert has_kernel(tmp_path, "torch_attention_attention_rows_gradient")


def test_a_batch_norm_updates_its_statistics():
    checks.check_replays(checks.batch_norm(24), [features(5, 7, 24) + 0.1])


@on_both_manifolds
def test_a_gyromidpoint(kind):
    checks.check_replays(checks.gyromidpoint(kind), [features(65, 16) + 0.2, features(65, 3)])


@on_both_manifolds
def test_cones_of_all_pairs(kind):
    checks.check_replays(checks.cones_of_all_pairs(kind), [features(100, 64)], 2e-3)


@on_both_manifolds
def test_frechet_means_and_densities(kind):
    inputs = [features(300, 11, 40), features(300, 11)]
    checks.check_replays(checks.densities_around_means(kind), inputs, 1e-3)


def test_a_convolutional_network_in_the_ball():
    def network(ball):
        return torch.nn.Sequential(
            nn.PoincareConv2d(3, 8, 3, padding=1, manifold=ball),
            nn.PoincareBatchNorm(8, manifold=ball),
            nn.PoincareConv2d(8, 8, 3, 2, manifold=ball),
            nn.PoincareBatchNorm(8, use_midpoint=True, manifold=ball),
        )

    with torch.backends.cudnn.flags(enabled=True, allow_tf32=False):
        checks.check_replays(Net(network, kind=PoincareBall), [features(4, 12, 7, 3)], 2e-3)


def check_random_replays(net, eager_net, inputs):
    """A replay draws what an eager call draws from the same seed."""
    captured, (eager, given) = checks.graphed(net, inputs), checks.on_gpu(eager_net, inputs)
    replays = {seed: checks.seeded_outcome(seed, captured, given) for seed in (1, 2)}
    assert not torch.equal(replays[1]["result"], replays[2]["result"])
    for seed, found in replays.items():
        checks.assert_agree(found, checks.seeded_outcome(seed, eager, given), SINGLE)


def test_attention_draws_a_new_dropout_mask():
    """Without autocast, a captured attention computes in float64."""
    net = checks.attention(dropout_p=0.3, is_causal=True)
    eager_net = checks.attention(dropout_p=0.3, is_causal=True, compute_dtype=torch.float64)
    check_random_replays(net, eager_net, [features(3, 2, 2, 33, 8)])


@on_both_manifolds
def test_a_wrapped_normal_draws_new_samples(kind):
    net = Net(call=lambda net, x: WrappedNormal(x, 0.3, net.space).rsample(), kind=kind)
    check_random_replays(net, net, [features(50, 8)])
