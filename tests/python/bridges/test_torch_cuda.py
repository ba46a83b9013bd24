"""PyTorch, CuPy and JAX on a real NVIDIA GPU.

test_gpu_exchange.py and test_torch_emulated.py emulate one, and the second runs the same `checks`.
A test that needs a GPU only as its device belongs in test_torch_cuda_or_cpu.py.
"""

import copy
import gc
import random

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

import torch_attention_checks  # noqa: E402
import torch_conv_norm_checks as conv_norm  # noqa: E402
import torch_gpu_checks as checks  # noqa: E402
import torch_mode_table as table  # noqa: E402
from torch_cases import CASES, outcome  # noqa: E402
from torch_gpu_counts import check_waits_of_a_step  # noqa: E402
from torch_gpu_models import gradients_of, model_and_loss, network_of_layers  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402

GPU = checks.Gpu("cuda")

# PyTorch warns of this if a product is its first kernel on the thread of backward passes.
pytestmark = pytest.mark.filterwarnings("ignore:Attempting to run cuBLAS")


def delay(cycles=2_000_000):
    """Keeps the current stream busy, so that work without an ordering overtakes it."""
    torch.cuda._sleep(cycles)


def test_cupy_shares_memory_both_ways():
    cupy = pytest.importorskip("cupy", reason="CuPy is not installed")
    with cupy.cuda.Stream(non_blocking=True):
        x = cupy.random.rand(300, 5000, dtype="float32")
        assert cupy.from_dlpack(st.Tensor.from_dlpack(x)).data.ptr == x.data.ptr
        values, columns = (cupy.from_dlpack(part) for part in st.topk(x, 7))
        assert (values == -cupy.sort(-x)[:, :7]).all()
        assert (cupy.take_along_axis(x, columns, 1) == values).all()
        assert st.Tensor(x[::-1, ::-3]).tolist() == x[::-1, ::-3].tolist()


def test_jax_shares_memory_both_ways(monkeypatch):
    monkeypatch.setenv("XLA_PYTHON_CLIENT_PREALLOCATE", "false")
    jax = pytest.importorskip("jax", reason="JAX is not installed")
    x = jax.random.normal(jax.random.key(0), (300, 5000))
    shared = jax.numpy.from_dlpack(st.Tensor.from_array(x, copy=False))
    assert shared.unsafe_buffer_pointer() == x.unsafe_buffer_pointer()
    values, columns = (jax.numpy.from_dlpack(part) for part in st.topk(x, 7))
    expected = jax.lax.top_k(x, 7)
    assert (values == expected[0]).all() and (columns == expected[1]).all()
    st.Tensor(x).fill_(0.0)  # a copy: JAX's arrays are immutable
    assert x.any()


def test_side_streams_and_early_frees():
    """Each side frees its tensors at once, and overwrites what its allocator hands out next."""
    draw, streams = random.Random(0), [torch.cuda.Stream() for _ in range(3)]
    streams.append(torch.cuda.default_stream())
    ball, checks = hyperbolic.PoincareBall(), []
    for round_ in range(150):
        shape = draw.choice([(3, 50_001), (64, 4096), (1001, 127)])
        producer, consumer = draw.choice(streams), draw.choice(streams)
        with torch.cuda.stream(draw.choice(streams)):
            delay()
        with torch.cuda.stream(producer):
            delay(draw.choice([0, 1_000_000]))
            x = torch.rand(shape, device="cuda") + round_
            expected = x.topk(5).values
            checks.append((hyperbolic.topk(x, 5).values, expected))
            v = x[:, :3] / 200
            checks.append((ball.dist(ball.expmap0(v), torch.zeros_like(v)), 2 * v.norm(dim=1)))
            ours = st.topk(x, 5).values
            del x
            torch.full(shape, -1.0, device="cuda")
        with torch.cuda.stream(consumer):
            theirs = torch.from_dlpack(ours)
            del ours
            delay(draw.choice([0, 1_000_000]))
            checks.append((theirs.clone(), expected))
            del theirs
        st.Tensor.full(shape[0], 5, -1.0, device="cuda")
    torch.cuda.synchronize()
    for found, expected in checks:
        torch.testing.assert_close(found, expected, rtol=1e-5, atol=1e-6)


def test_borrowed_memory_goes_back():
    gc.collect()
    st.free_unused_memory("cuda")
    before = torch.cuda.memory_allocated()
    torch.cuda.reset_peak_memory_stats()
    for _ in range(50):
        delay()
        st.topk(torch.rand(2**12, 2**13, device="cuda"), 1)  # 128 MiB
    assert torch.cuda.max_memory_allocated() - before <= 2**29
    st.free_unused_memory("cuda")
    assert torch.cuda.memory_allocated() == before


@pytest.mark.parametrize(("kind", "name"), CASES)
@pytest.mark.parametrize("learnable", [False, True])
def test_operations_and_gradients_are_those_of_the_formulas(kind, name, learnable):
    expected = outcome(kind, name, torch.float64, learnable=learnable)
    for dtype, tolerance in ((torch.float32, 1e-4), (torch.float64, 1e-6)):
        found = outcome(kind, name, dtype, "cuda", learnable)
        torch.testing.assert_close(found, expected, rtol=tolerance, atol=tolerance)


@pytest.mark.parametrize("kind", [hyperbolic.PoincareBall, hyperbolic.Lorentz])
@pytest.mark.parametrize("learnable", [False, True])
def test_a_training_step_waits_only_to_check_a_learnable_ball(kind, learnable):
    parameters, loss = model_and_loss(kind, "cuda", learnable)
    optimizer = hyperbolic.RiemannianAdam(parameters, lr=0.01)
    stream, losses = torch.cuda.Stream(), []
    torch.cuda.synchronize()
    with torch.cuda.stream(stream):
        for step in range(4):
            if step == 3:  # the kernels are compiled
                delay(2_000_000_000)
            optimizer.zero_grad()
            losses.append(loss())
            losses[-1].backward()
            is_busy_before_the_step = not stream.query()
            optimizer.step()
        assert is_busy_before_the_step
        assert (learnable and kind is hyperbolic.PoincareBall) or not stream.query()
        assert losses[-1].item() < losses[0].item()


def test_a_step_reads_from_the_gpu_at_most_once():
    check_waits_of_a_step(GPU)


def test_a_cuda_graph_replays_forward_and_backward():
    parameters, loss = model_and_loss(hyperbolic.PoincareBall, "cuda")
    stream, graph = torch.cuda.Stream(), torch.cuda.CUDAGraph()
    torch.cuda.synchronize()
    with torch.cuda.stream(stream):
        torch.autograd.grad(loss(), parameters)
    with torch.cuda.graph(graph, stream=stream):
        replayed = torch.autograd.grad(loss(), parameters)
    with torch.no_grad():
        parameters[0].mul_(2)
    graph.replay()
    torch.testing.assert_close(replayed, torch.autograd.grad(loss(), parameters))


# The layers' kernels


@pytest.mark.parametrize("name", checks.LAYERS)
@pytest.mark.parametrize("learnable", [False, True])
def test_a_layer_equals_its_formula(name, learnable):
    with torch.backends.cudnn.flags(enabled=True, allow_tf32=False):
        checks.check_layer(GPU, name, learnable)


@pytest.mark.parametrize("name", checks.AUTOCAST)
@pytest.mark.parametrize("dtype", [torch.bfloat16, torch.float16])
def test_a_layer_follows_autocast(name, dtype):
    checks.check_autocast(GPU, name, checks.AUTOCAST[name], dtype)


@pytest.mark.parametrize("name", checks.IN_HALF)
def test_a_layer_takes_weights_in_half_precision(name):
    checks.check_weights_in_half_precision(GPU, name)


@pytest.mark.parametrize(
    ("name", "is_half"),
    [(name, False) for name in checks.RECOMPUTED]
    + [(name, True) for name in checks.RECOMPUTED_IN_HALF],
)
def test_second_derivatives_and_checkpoints(name, is_half):
    with torch.backends.cudnn.flags(enabled=True, allow_tf32=False):
        checks.check_second_derivatives_and_checkpoints(GPU, name, is_half)


@pytest.mark.parametrize("name", checks.RADII)
@pytest.mark.filterwarnings("ignore:.*far from the origin")
def test_the_table_of_accuracy_holds(name):
    checks.check_radii(GPU, name)


@pytest.mark.parametrize("name", checks.RADII)
@pytest.mark.parametrize("size", [(300, 770), (40, 3100), (70_000, 38)], ids=str)
def test_wide_rows_and_many_rows(name, size):
    has_pairs = name in ("attention", "multihead", "encoder", "contrastive")
    checks.check_size(GPU, name, min(size[0], 500) if has_pairs else size[0], size[1])


@pytest.mark.parametrize("is_half", [False, True])
def test_a_convolutional_network(is_half):
    checks.check_convolutions(GPU, 45, 70, is_half)


@pytest.mark.parametrize("is_half", [False, True])
@pytest.mark.parametrize("rim", [0.99999, 0.45])
@pytest.mark.parametrize("size", [(45, 16), (19, 70), (5, 770)])
def test_a_network_in_the_ball(size, rim, is_half):
    checks.check_networks_in_the_ball(GPU, *size, rim, is_half)


@pytest.mark.parametrize("name", conv_norm.REGIONS)
def test_a_convolution_with_its_norm_equals_the_separate_layers(name):
    conv_norm.check_region(name, range(10), GPU)
    conv_norm.check_region(name, range(2), GPU, outputs=600)
    conv_norm.check_region(name, range(2), GPU, batch=3000, inputs=16, outputs=24)


def test_a_convolution_with_its_norm_is_accurate_beside_far_hyperplanes():
    conv_norm.check_far_hyperplanes(GPU)


def test_tf32_does_not_reach_the_results_of_a_convolution_in_the_ball():
    case = conv_norm.random_case(0, hyperbolic.PoincareBall, radius=6, inputs=64, outputs=64)
    expected = conv_norm.outcome(case, conv_norm.in_turn, torch.float64)
    with torch.backends.cudnn.flags(enabled=True, allow_tf32=True):
        errors = conv_norm.errors_of(conv_norm.outcome(case, device="cuda"), expected)
    assert errors["result"] < 2e-5
    assert max(errors.values()) < 0.01


def test_a_resnet_keeps_few_activations():
    conv_norm.check_memory(GPU)


@pytest.mark.parametrize("classes", [1000, 5003])
def test_a_head_of_many_classes(classes):
    checks.check_logits_of_many_classes(GPU, 1500, 200, classes)


def test_heads_near_the_origin():
    checks.check_heads_near_the_origin(GPU)


def test_a_head_with_zero_normals():
    checks.check_a_head_with_zero_normals(GPU)


def test_a_head_of_features_beyond_float16():
    checks.check_a_head_of_features_beyond_float16(GPU)


@pytest.mark.parametrize("check", checks.ATTENTION_CHECKS)
def test_attention_in_float16(check):
    check(GPU, 300, 128)


@pytest.mark.parametrize("check", torch_attention_checks.CHECKS)
def test_other_paths_of_attention_and_heads(check):
    check(GPU)


def test_attention_in_float64_of_a_language_model_keeps_no_scores():
    torch_attention_checks.check_float64_keeps_no_scores(GPU, (16, 12, 1024, 64))


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@pytest.mark.parametrize(("name", "mode"), table.CELLS, ids=str)
def test_a_layer_in_a_pair_of_modes_equals_float64(name, mode):
    with torch.backends.cudnn.flags(enabled=True, allow_tf32=False):
        table.check_cell(name, mode, GPU)


@pytest.mark.parametrize("kind", checks.MANIFOLDS)
@pytest.mark.parametrize("learnable", [False, True])
def test_dist_matrix_of_clusters(kind, learnable):
    checks.check_dist_matrix(GPU, kind, learnable)


@pytest.mark.parametrize("kind", checks.MANIFOLDS)
@pytest.mark.parametrize("size", [(70, 3), (70_000, 38), (300, 770)], ids=str)
def test_the_gyromidpoint(kind, size):
    checks.check_gyromidpoint(GPU, kind, *size)


@pytest.mark.parametrize("size", [(9, 4), (3000, 70)], ids=str)
def test_centroids_by_a_matrix(size):
    checks.check_centroids_by_a_matrix(GPU, *size)


def test_cones_of_all_pairs():
    checks.check_cones_of_all_pairs(GPU, 200, 70)


def test_a_profiler_tells_the_kernels_apart():
    layer, x = hyperbolic.nn.LorentzBatchNorm(8).cuda(), torch.randn(50, 8, device="cuda")
    activities = [torch.profiler.ProfilerActivity.CUDA]
    with torch.profiler.profile(activities=activities, acc_events=True) as profile:
        layer(hyperbolic.nn.add_time(x))
        torch.cuda.synchronize()
    names = {event.key for event in profile.key_averages()}
    for kernel in "lifts_lift", "batch_norm_batch_sums", "batch_norm_in_training":
        assert f"spiraltorch_kernel_torch_{kernel}" in names


@pytest.mark.parametrize("learnable", [False, True])
def test_adam_on_the_hyperboloid(learnable):
    checks.check_adam(GPU, learnable, 5000, 600)


def test_a_step_may_change_the_curvature_before_the_backward_pass():
    checks.check_a_step_may_change_the_curvature_before_the_backward_pass(GPU)


def test_tensors_may_change_before_the_backward_pass():
    checks.check_tensors_may_change_before_the_backward_pass(GPU)


@pytest.mark.parametrize("is_half", [False, True])
def test_layers_run_on_another_stream_and_in_a_cuda_graph(is_half):
    model, x = network_of_layers("cuda")
    expected = gradients_of(copy.deepcopy(model), x, is_half)
    stream, graph, own = torch.cuda.Stream(), torch.cuda.CUDAGraph(), torch.zeros_like(x)
    torch.cuda.synchronize()
    with torch.cuda.stream(stream):
        delay(200_000_000)
        found = gradients_of(model, own.copy_(x), is_half)
    with torch.cuda.graph(graph, stream=stream):
        replayed = gradients_of(model, own, is_half)
    graph.replay()
    assert checks.relative_error(found, expected) < 1e-3
    assert checks.relative_error(replayed, expected) < (0.05 if is_half else 1e-3)


@pytest.mark.parametrize("is_half", [False, True])
def test_the_replicas_of_data_parallel_train_the_curvature(is_half):
    model, x = network_of_layers("cuda")
    model[1].eval()  # each replica would have the statistics of its own part
    devices = [0, torch.cuda.device_count() - 1]
    parallel = torch.nn.DataParallel(model, devices)
    found, expected = (gradients_of(model, x, is_half, call) for call in (parallel, model))
    assert checks.relative_error(found, expected) < (0.05 if is_half else 5e-3)
