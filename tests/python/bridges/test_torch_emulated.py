"""The CUDA paths of spiraltorch.torch, with PyTorch's CPU tensors as an emulated GPU's."""

import pytest
from conftest import ROOT, build_fake_gpu
from emulated_gpu import run

pytest.importorskip("torch", reason="PyTorch is not installed")

ON_BOTH = pytest.mark.parametrize(
    "gpu", ["cuda", pytest.param("hip", marks=pytest.mark.tier("gpu"))], indirect=True
)
ON_CUDA = pytest.mark.parametrize("gpu", ["cuda"], indirect=True)

PROGRAM = """
import torch
from emulated_arrays import DEVICE, IS_HIP, Stream, driver, fields
from spiraltorch.torch import _internals, _topk
from torch.utils._python_dispatch import TorchDispatchMode
from torch_cases import CASES, TRAININGS, hyperbolic, operands_of, outcome, trained

expected = [outcome(*case, torch.float64, learnable=True) for case in CASES]
steps = [trained(*case) for case in TRAININGS]
_topk._HAS_NATIVE_KERNELS = False  # as with a build of PyTorch for CPUs
stream, on_host = Stream(), torch.to_dlpack

def on_gpu(x):
    capsule = on_host(x)
    fields(capsule)[2] = DEVICE[0]
    return capsule

torch.to_dlpack, torch.Tensor.is_cuda = on_gpu, True
torch.Tensor.__dlpack_device__ = lambda x: DEVICE
_internals.current_stream = lambda index: stream.handle.value
found = [outcome(*case, learnable=True) for case in CASES]
torch.testing.assert_close(found, expected, rtol=1e-4, atol=1e-4)
torch.testing.assert_close([trained(*case) for case in TRAININGS], steps, rtol=1e-4, atol=1e-4)

# No operation waits for the GPU or copies to the host, so a CUDA graph can capture it.
WAITS = (
    ("hipMemcpyDtoHAsync", "hipStreamSynchronize", "hipDeviceSynchronize", "hipEventSynchronize")
    if IS_HIP
    else ("cuMemcpyDtoHAsync_v2", "cuStreamSynchronize", "cuCtxSynchronize", "cuEventSynchronize")
)
def waits():
    return sum(driver.fakeCalls(name.encode()) for name in WAITS)

def waits_of(function, *arguments):
    before, dispatched = waits(), Reads()
    with dispatched:
        function(*arguments)
    return waits() - before + dispatched.count

class Reads(TorchDispatchMode):
    count = 0

    def __torch_dispatch__(self, function, types, arguments=(), options=None):
        self.count += function.__name__.startswith(("_local_scalar_dense", "nonzero"))
        return function(*arguments, **(options or {}))

def with_gradients(function, *operands):
    function(*(x.requires_grad_() for x in operands)).sum().backward()

for kind, name in CASES:
    operation = getattr(getattr(hyperbolic, kind)(-0.7), name)
    assert waits_of(with_gradients, operation, *operands_of(kind, name)) == 0, (kind, name)
assert waits_of(hyperbolic.topk, torch.randn(3, 2001), 3) == 0
wide = torch.rand(256, 64) / 20
assert waits_of(hyperbolic.PoincareBall().dist_matrix, wide) == 0
assert waits_of(with_gradients, hyperbolic.PoincareBall().dist_matrix, wide) > 0  # the formula's

# A fixed curvature is read once for each change, and a learnable one never.
reads, item = [], torch.Tensor.item
torch.Tensor.item = lambda x: reads.append(1) or item(x)
for learnable in (False, True):
    torch.Tensor.is_cuda = False
    space, x = hyperbolic.geoopt.Lorentz(learnable=learnable), torch.tensor([0.0, 3.0])
    torch.Tensor.is_cuda = True
    for k in (7, 16):
        space.k.data.fill_(k)
        reads.clear()
        times = [space.projx(x)[0].tolist() for _ in range(3)]
        assert len(reads) == (not learnable) and abs(times[2] ** 2 - k - 9) < 1e-4
x = torch.randn(3, 2001, generator=torch.Generator().manual_seed(0))
x[1, 2] = torch.nan
def check_selections():
    for view, largest in ((x, True), (x, False), (x[1:, 1:], True), (x.half()[:, 1:10], True)):
        ours, theirs = (tuple(f(view, 3, largest=largest)) for f in (hyperbolic.topk, torch.topk))
        torch.testing.assert_close(ours, theirs, rtol=0, atol=0, equal_nan=True)

check_selections()
if not IS_HIP:  # the native kernels take slices too; a CPU's tensors have no device index
    select, are_done = _topk._bridge_select, []
    def recorded(*given):
        are_done.append(select(*(0 if value is None else value for value in given)))
        return are_done[-1]

    _topk._bridge_select, _topk._HAS_NATIVE_KERNELS = recorded, True
    check_selections()
    assert are_done == [True] * 4
for _topk._MOST_AT_ONCE in (4100, 2000):  # in blocks of rows, and then by torch.topk
    check_selections()
hyperbolic.PoincareBall().expmap0(x.requires_grad_()).mul_(2).sum().backward()
print(len(found))
"""


@ON_BOTH
def test_operations_gradients_and_topk(gpu):
    assert run(gpu, PROGRAM, FAKE_GPU_UNIFIED="1") > 30


# The layers' kernels. Each kernel is compiled once for each shape of a team and each set of types,
# which takes most of the time, so the quick tests have rows of four columns.

CHECKS = """
import warnings
import torch
from torch_emulation import as_gpu
from torch_gpu_checks import *
from spiraltorch.torch._launch import calls, gpu as launching

warnings.filterwarnings("ignore", "`torch.cpu.amp.autocast")  # by PyTorch 2.4's own checkpoint
gpu = Gpu("cpu", as_gpu)
torch.use_deterministic_algorithms(True)  # fills new memory with NaN
{}
print("true")
"""
LAYERS = """
from emulated_arrays import IS_HIP
from torch_gpu_counts import check_captures, check_counts, check_waits_of_a_step

assert launching.loads_during_capture() is not IS_HIP
for name in LAYERS:
    check_layer(gpu, name)
for name, kernel in AUTOCAST.items():
    check_autocast(gpu, name, kernel)
for name in RECOMPUTED:
    check_second_derivatives_and_checkpoints(gpu, name)
for name in RECOMPUTED_IN_HALF:
    check_second_derivatives_and_checkpoints(gpu, name, is_half=True)
for check in ATTENTION_CHECKS:
    check(gpu, 12, 8)
for kind in MANIFOLDS:
    check_dist_matrix(gpu, kind, learnable=True)
    check_gyromidpoint(gpu, kind)
check_centroids_by_a_matrix(gpu)
check_heads_near_the_origin(gpu)
check_a_head_with_zero_normals(gpu)
check_networks_in_the_ball(gpu, 5, WIDTH, rim=0.45)
check_adam(gpu, learnable=True)
check_a_step_may_change_the_curvature_before_the_backward_pass(gpu)
check_tensors_may_change_before_the_backward_pass(gpu)
check_counts(gpu)
check_waits_of_a_step(gpu)
check_captures(gpu)
"""
TYPES = """
for name in LAYERS:
    check_layer(gpu, name, learnable=False)
for name, kernel in AUTOCAST.items():
    check_autocast(gpu, name, kernel, torch.float16)
check_a_head_of_features_beyond_float16(gpu)
for name in IN_HALF:
    check_weights_in_half_precision(gpu, name)
for kind in MANIFOLDS:
    check_dist_matrix(gpu, kind, learnable=False)
check_adam(gpu, learnable=False)
"""
SIZES = """
launching._MOST_GROUPS = launching._MOST_GROUPS_WITH_VECTORS = 2  # a team then takes several rows
warnings.filterwarnings("ignore", ".*far from the origin")
for name in RADII:
    check_size(gpu, name, 19, 770)
    check_radii(gpu, name)
for is_half in False, True:
    check_convolutions(gpu, 9, 32, is_half)
    check_networks_in_the_ball(gpu, 9, 70, is_half=is_half)
check_logits_of_many_classes(gpu, 70, 32, 601)
for kind in MANIFOLDS:
    check_gyromidpoint(gpu, kind, 19, 770)
check_centroids_by_a_matrix(gpu, 19, 770)
check_cones_of_all_pairs(gpu)
"""


@ON_BOTH
def test_the_layers_equal_their_formulas_in_few_launches(gpu):
    assert run(gpu, CHECKS.format(LAYERS), FAKE_GPU_UNIFIED="1")


OTHER_PATHS = """
import torch_attention_checks

for check in torch_attention_checks.CHECKS:
    check(gpu)
"""
MODES = """
import torch_mode_table as table

cells = table.cells_of("eager", "captured")
for name, mode in table.sample_of(cells, {}):
    table.check_cell(name, mode, gpu)
"""
OLD_DRIVER = """
import torch_mode_table as table
from torch_gpu_counts import check_captures

assert not launching.loads_during_capture()
check_captures(gpu)
for name in "HyperbolicHead", f"{BLOCK} in all modes":
    table.check_cell(name, table.Mode("captured", autocast=torch.bfloat16), gpu)
"""


@ON_CUDA
def test_other_paths_of_attention_and_heads(gpu):
    assert run(gpu, CHECKS.format(OTHER_PATHS), FAKE_GPU_UNIFIED="1")


@ON_CUDA
def test_hyperbolic_attention_equals_its_definition(gpu):
    program = "from torch_heights_checks import check_kernels\ncheck_kernels(gpu, 8, 5)"
    assert run(gpu, CHECKS.format(program), FAKE_GPU_UNIFIED="1")


CONV_NORM = """
import torch_conv_norm_checks as conv_norm

launching._MOST_GROUPS = launching._MOST_GROUPS_WITH_VECTORS = 2  # a team then takes several rows
for name in conv_norm.REGIONS:
    for seeds, options in {}:
        conv_norm.check_region(name, seeds, gpu, **options)
conv_norm.check_far_hyperplanes(gpu)
"""
ONE_WIDTH = [(range(8), {"inputs": 7, "outputs": 5, "learnable": True})]
ALL_WIDTHS = [(range(6), {}), (range(1), {"outputs": 600})]


@ON_CUDA
@pytest.mark.parametrize(
    "cases",
    [ONE_WIDTH, pytest.param(ALL_WIDTHS, marks=pytest.mark.tier("gpu"))],
    ids=["one width", "all widths"],
)
def test_a_convolution_with_its_norm_equals_the_separate_layers(gpu, cases):
    assert run(gpu, CHECKS.format(CONV_NORM.format(cases)), FAKE_GPU_UNIFIED="1")


@ON_CUDA
@pytest.mark.tier("gpu")
def test_a_resnet_keeps_few_activations(gpu):
    program = "from torch_conv_norm_checks import check_memory\ncheck_memory(gpu)"
    assert run(gpu, CHECKS.format(program), FAKE_GPU_UNIFIED="1")


@ON_CUDA
@pytest.mark.parametrize("count", ["20", pytest.param("len(cells)", marks=pytest.mark.tier("gpu"))])
def test_layers_in_pairs_of_modes_equal_float64(gpu, count):
    assert run(gpu, CHECKS.format(MODES.format(count)), FAKE_GPU_UNIFIED="1")


@ON_CUDA
def test_with_an_old_driver_a_capture_loads_no_kernel(gpu, tmp_path):
    build_fake_gpu(ROOT, tmp_path / "libnvrtc.so.12", "-DFAKE_NVRTC=12")
    old = {"FAKE_GPU_DRIVER": "12020", "SPIRALTORCH_LIB_NVRTC": str(tmp_path / "libnvrtc.so.12")}
    assert run(gpu, CHECKS.format(OLD_DRIVER), FAKE_GPU_UNIFIED="1", **old)


@ON_CUDA
def test_whole_models_launch_few_kernels_beside_their_twins(gpu):
    program = "from torch_gpu_counts import check_models\ncheck_models(gpu)"
    assert run(gpu, CHECKS.format(program), FAKE_GPU_UNIFIED="1")


@ON_CUDA
@pytest.mark.tier("gpu")
@pytest.mark.parametrize("program", [TYPES, SIZES], ids=["types", "sizes"])
def test_the_layers_take_other_types_and_sizes(gpu, program):
    assert run(gpu, CHECKS.format(program), FAKE_GPU_UNIFIED="1")


WITHOUT_KERNELS = """
model, inputs = model_of(BLOCK)
expected = results_of(model, inputs, dtype=torch.float64)
with as_gpu():
    assert not calls.has_kernel(inputs[0])
    assert_each_is_close(results_of(model, inputs), expected, 3e-5)
    assert relative_error(results_of(model, inputs, wrap=gpu.autocast), expected) < 0.03
"""


@ON_CUDA
@pytest.mark.parametrize(
    "setting",
    [
        {"SPIRALTORCH_LIB_NVRTC": "/nonexistent/library.so"},
        {"SPIRALTORCH_NATIVE_KERNELS": "0"},
        {"FAKE_GPU_FAIL": "nvrtcCompileProgram:7", "SPIRALTORCH_CACHE_DIR": ""},
        {"FAKE_GPU_FAIL": "cuModuleLoadData:209"},
    ],
    ids=["no compiler", "no native kernels", "nothing compiles", "nothing loads"],
)
def test_without_kernels_the_layers_use_their_formulas(gpu, setting):
    assert run(gpu, CHECKS.format(WITHOUT_KERNELS), FAKE_GPU_UNIFIED="1", **setting)


@ON_CUDA
def test_a_frozen_program_without_the_sources_uses_the_formulas(gpu):
    program = f"launching._SOURCES /= 'missing'{WITHOUT_KERNELS}"
    assert run(gpu, CHECKS.format(program), FAKE_GPU_UNIFIED="1")
