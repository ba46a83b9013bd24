"""CUDA and HIP from Python, on emulated GPUs; each program in a process of its own."""

import json
import math
import os
import re
import shutil
import subprocess
import sys

import pytest
from conftest import CXX, build_fake_gpu
from emulated_gpu import ABSENT, run

import spiraltorch as st


def test_tensors_gradients_and_selections(gpu):
    found = run(
        gpu,
        """
with st.SpiralSession(device="auto"):
    x = st.Tensor(2, 3, [1, 5, 3, 4, 2, 6]).requires_grad_()
((x * x).sum() + st.topk(x, 1).values.sum()).backward()
ball = st.PoincareBall(-1.0)
p = (x.detach() * 0.1).to(device)
print(json.dumps([x.device, x.grad.tolist(), st.midk(x, 1).indices.tolist(),
                  ball.dist(p, p * 0).tolist()]))
""",
    )
    assert found[0] == gpu[0]
    assert found[1] == [[2, 11, 6], [8, 4, 13]]
    assert found[2] == [[2], [0]]
    norms = [math.hypot(0.1, 0.5, 0.3), math.hypot(0.4, 0.2, 0.6)]
    assert found[3] == pytest.approx([2 * math.atanh(norm) for norm in norms])


def test_an_embedding_trains_there(gpu):
    quality = run(
        gpu,
        """
from spiraltorch.embed import Hierarchy, HierarchyEmbedding
tree = Hierarchy.from_edges([(f"n{i}", f"n{(i - 1) // 2}") for i in range(1, 31)])
def quality(device):
    model = HierarchyEmbedding(dim=3, epochs=40, seed=1, device=device)
    model.fit(tree)
    return model.evaluate(tree).map
print(json.dumps([quality(device), quality("cpu")]))
""",
    )
    assert quality[0] == pytest.approx(quality[1], abs=0.02)


TRAINING = """
def fit(device, rule=st.optim.SGD, at_once=4, rows=5, batches=6, more=(), progress=None):
    st.manual_seed(1)
    with st.SpiralSession(device=device) as session:
        model = st.nn.Linear(3, 2)
    trainer = session.trainer(rule(model.parameters(), lr=0.1))
    trainer.set_batches_at_once(at_once)
    assert trainer.batches_at_once == at_once
    batch = (st.Tensor.randn(rows, 3, seed=1), st.Tensor.randn(rows, 2, seed=2), *more)
    told = []
    tell = progress or (lambda event: told.append(event.batch))
    trainer.fit(model, st.nn.MeanSquaredError(), [batch] * batches, 2, progress=tell)
    return {"told": sorted(set(told)), "weights": sum(model.parameters()[0].tolist(), [])}
"""


@pytest.fixture
def cuda(gpu):
    if gpu[0] != "cuda":
        pytest.skip("whole steps are CUDA's")
    return gpu


@pytest.mark.parametrize("rule", ["SGD", "Adam"])
def test_whole_steps_take_one_kernel(cuda, rule, tmp_path):
    program = f"""
rule = st.optim.{rule}
print(json.dumps([fit(device, rule), fit(device, rule, at_once=1), fit("cpu", rule)]))
"""
    compiled = tmp_path / "compiled"
    several, single, cpu = run(
        cuda,
        TRAINING + program,
        SPIRALTORCH_CACHE_DIR="",
        FAKE_GPU_COMPILED=str(compiled),
        FAKE_GPU_FAIL="cuLaunchCooperativeKernel:1@17",  # two epochs of 2, and two of 6
    )
    kernels = set(compiled.read_text(encoding="utf-8").split())
    initial = {"copy", "fill", "philox_uniform"}  # these make the parameters and the moments
    assert kernels - initial == {"dense_steps"}
    assert several["told"] == [4, 6]
    assert single["told"] == cpu["told"] == [1, 2, 3, 4, 5, 6]
    assert several["weights"] == single["weights"] == pytest.approx(cpu["weights"], abs=1e-5)


@pytest.mark.parametrize(
    "arguments, env",
    [
        ("rows=4097", {}),
        ("more=[st.Tensor.ones(5, 1)]", {}),
        ("rule=type('Own', (st.optim.SGD,), {})", {}),
        ("", {"SPIRALTORCH_NATIVE_KERNELS": "0"}),
    ],
)
def test_other_trainings_go_batch_by_batch(cuda, arguments, env):
    program = f"print(fit(device, batches=2, {arguments})['told'])"
    assert run(cuda, TRAINING + program, **env) == [1, 2]


@pytest.mark.parametrize("rate", [None, 0.001])
def test_a_model_without_tapes_takes_whole_steps_only_with_a_fallback_rate(cuda, rate, tmp_path):
    program = f"""
def trained(device, at_once):
    with st.SpiralSession(device=device, seed=1, fallback_learning_rate={rate}) as session:
        model = st.nn.Linear(3, 2)
    trainer = session.trainer()
    trainer.set_batches_at_once(at_once)
    batch = (st.Tensor.randn(5, 3, seed=1) * 5 + 15, st.Tensor.randn(5, 2, seed=2))
    trainer.train_epoch(model, st.nn.MeanSquaredError(), [batch] * 12)
    return model.parameters()[0].data()
print(json.dumps([trained(device, 5), trained(device, 1), trained("cpu", 1)]))
"""
    compiled = tmp_path / "compiled"
    several, single, cpu = run(
        cuda, program, SPIRALTORCH_CACHE_DIR="", FAKE_GPU_COMPILED=str(compiled)
    )
    assert ("dense_steps" in compiled.read_text(encoding="utf-8").split()) == (rate is not None)
    assert several == single == pytest.approx(cpu, abs=1e-4)


def test_the_time_left_counts_all_batches_of_a_launch(cuda):
    program = """
import time
seen, start = [], time.perf_counter()
def tell(event):
    if event.epoch == 0 and event.seconds_left is not None:
        seen.append([event.seconds_left, time.perf_counter() - start])
fit(device, at_once=100, batches=100, progress=tell)
print(json.dumps(seen))
"""
    ((left, passed),) = run(cuda, TRAINING + program)
    assert 0 < left <= passed  # half of the work is done


def test_tf32_is_opt_in(gpu):
    program = """
fine = (st.Tensor.eye(170) * (1 + 2**-20)).to(device)
seen = []
for following in (True, False, False):
    seen.append([st.is_tf32_allowed(), (fine @ fine).tolist()[0][0]])
    st.allow_tf32(following)
print(json.dumps(seen))
"""
    exact = 1 + 2**-19
    rounded = 1 if gpu[0] == "cuda" else exact
    assert run(gpu, program) == [[False, exact], [True, rounded], [False, exact]]


def test_a_gpu_describes_itself(gpu):
    caps = run(gpu, "print(json.dumps(st.describe_device(device)))")
    assert caps["available"] is True and caps["source"] == "queried" and caps["error"] is None
    assert caps["arch"] in ("sm_90", "gfx90a") and caps["compute_units"] == 104


def test_plans_name_native_kernels_where_the_gpu_uses_them(gpu: tuple[str, dict]) -> None:
    program = "print(json.dumps(st.plan('topk', 8, 65_536, 16, device=device).algorithm))"
    assert run(gpu, program) == {"cuda": "chunk_maxima", "hip": "dispatch_radix"}[gpu[0]]
    assert run(gpu, program, FAKE_GPU_ARCH="75") == "dispatch_radix"
    assert run(gpu, program, SPIRALTORCH_NATIVE_KERNELS="0") == "dispatch_radix"


def test_errors_have_their_classes(gpu):
    names = """
kept = st.Tensor.ones(2, 2, device=device)
def name(call):
    try:
        call()
    except st.Error as error:
        return [type(error).__name__, str(error)]
large = name(lambda: st.Tensor.ones(4000, 5000, device=device))
print(json.dumps([large, name(lambda: kept + kept)]))
"""
    fails = "cuLaunchKernel:719@2,hipModuleLaunchKernel:719@2"
    memory, lost = run(gpu, names, FAKE_GPU_MEMORY="40000000", FAKE_GPU_FAIL=fails)
    assert memory[0] == "OutOfMemory" and "largest buffer" in memory[1]
    assert lost[0] == "DeviceError" and "has failed" in lost[1] and "(719)" in lost[1]


def test_a_missing_compiler_says_what_to_install(gpu):
    device, _ = gpu
    if device == "hip":
        pytest.skip("HIP's runtime may have the compiler within")
    missing = {"SPIRALTORCH_LIB_NVRTC": "/nonexistent/libnvrtc.so"}
    error = run(gpu, "print(json.dumps(st.describe_device(device)['error']))", **missing)
    assert "/nonexistent/libnvrtc.so" in error and "pip install nvidia-cuda-nvrtc" in error


@pytest.mark.parametrize(
    "driver, arch, reason",
    [
        ("12040", "86", "too new for the driver, which supports CUDA 12; pip install {}-cu12"),
        ("13000", "70", "does not support sm_70; pip install {}-cu12"),
        ("11080", "80", "which supports CUDA 11; pip install {}-cu11"),
    ],
)
def test_auto_skips_a_gpu_that_the_compiler_does_not_fit(cuda, driver, arch, reason):
    program = """
with st.SpiralSession(device="auto"):
    chosen = st.Tensor.ones(1, 1).device
print(json.dumps([chosen, [one["device"] for one in st.devices()], st.describe_device(device)]))
"""
    chosen, listed, caps = run(cuda, program, FAKE_GPU_DRIVER=driver, FAKE_GPU_ARCH=arch)
    assert chosen != "cuda" and "cuda" not in listed and not caps["available"]
    assert caps["error"].endswith(reason.format("nvidia-cuda-nvrtc"))


def test_each_gpu_gets_the_first_compiler_that_fits(cuda, root, tmp_path):
    (tmp_path / "lib64").mkdir()
    (tmp_path / "lib64" / "libnvrtc.so.13").symlink_to(cuda[1]["SPIRALTORCH_LIB_NVRTC"])
    build_fake_gpu(root, tmp_path / "lib64" / "libnvrtc.so.12", "-DFAKE_NVRTC=12")
    program = """
print(json.dumps({one["device"]: one["libraries"]["libnvrtc"]
                  for one in st.devices() if one["backend"] == "cuda"}))
"""
    two = {"FAKE_GPU_DEVICES": "2", "FAKE_GPU_ARCH": "61"}
    assert run(cuda, program, **two) == {"cuda:1": "13.0"}
    both = {"SPIRALTORCH_LIB_NVRTC": "", "CUDA_HOME": str(tmp_path)}
    assert run(cuda, program, **two, **both) == {"cuda": "12.0", "cuda:1": "13.0"}
    assert run(cuda, program, FAKE_GPU_DRIVER="12080", **both) == {"cuda": "12.0"}


# Like NVRTC 13.0 from PyPI, this compiler opens its builtins by name, and has no run path to them.
NVRTC = """
#include <dlfcn.h>
extern "C" int nvrtcCompileProgram(void* program, int count, const char* const* options) {
  if (dlopen("libnvrtc-builtins.so.13.99", RTLD_NOW) == nullptr) return 7;
  void* compile = dlsym(dlopen(EMULATOR, RTLD_NOW), "nvrtcCompileProgram");
  return reinterpret_cast<decltype(&nvrtcCompileProgram)>(compile)(program, count, options);
}
"""


def small_library(path, source="", *options):
    """Builds a library whose soname is its file's name."""
    if shutil.which(CXX) is None:
        pytest.skip("no C++ compiler")
    path.parent.mkdir(parents=True, exist_ok=True)
    command = [CXX, "-shared", "-fPIC", f"-Wl,-soname,{path.name},--no-as-needed", *options]
    subprocess.run([*command, "-o", path, "-xc++", "-"], input=source, text=True, check=True)
    return str(path)


def test_nvrtc_finds_the_builtins_beside_it(cuda, tmp_path):
    emulator = cuda[1]["SPIRALTORCH_LIB_NVRTC"]
    small_library(tmp_path / "libnvrtc-builtins.so.13.99")
    nvrtc = small_library(tmp_path / "libnvrtc.so.13", NVRTC, f'-DEMULATOR="{emulator}"', emulator)
    program = "print(st.Tensor.ones(2, 3, device=device).tolist())"
    found = run(cuda, program, SPIRALTORCH_LIB_NVRTC=nvrtc, SPIRALTORCH_CACHE_DIR="")
    assert found == [[1, 1, 1]] * 2


def test_a_loaded_hip_runtime_and_its_compiler_come_before_those_of_rocm(gpu, tmp_path):
    """PyTorch's wheel has loaded its own copy."""
    if gpu[0] != "hip":
        pytest.skip("CUDA has only one driver")
    emulator, wheel, rocm = gpu[1]["SPIRALTORCH_LIB_AMDHIP64"], tmp_path / "torch", tmp_path / "lib"
    runtime = small_library(wheel / "libamdhip64.so.6", "", emulator)
    compiler = small_library(wheel / "libhiprtc.so", "", emulator)
    for name in "libamdhip64.so.7", "libhiprtc.so.7":
        small_library(rocm / name, "", emulator)
    program = f"""
import ctypes, pathlib
ctypes.CDLL({runtime!r})
st.Tensor.ones(2, 3, device=device)
maps = pathlib.Path("/proc/self/maps").read_text(encoding="utf-8").split()
print(json.dumps(sorted({{word for word in maps if word.startswith({str(tmp_path)!r})}})))
"""
    unnamed = {f"SPIRALTORCH_LIB_{name}": "" for name in ("AMDHIP64", "HIPRTC")}
    assert run(gpu, program, ROCM_PATH=str(tmp_path), **unnamed) == [runtime, compiler]


def test_each_kernel_has_a_name_of_its_own(gpu, tmp_path):
    """The emulated driver finds a function only by the name that its compiled code exports."""
    program = "print(st.Tensor.ones(1, 2, device=device).exp().tolist())"
    found = run(gpu, program, SPIRALTORCH_CACHE_DIR=str(tmp_path))
    assert found == [pytest.approx([math.e] * 2)]
    code = b"".join(path.read_bytes() for path in (tmp_path / "kernels").iterdir())
    names = set(re.findall(rb"\0(spiraltorch_kernel\w*)\0", code))
    assert names == {b"spiraltorch_kernel_fill", b"spiraltorch_kernel_exp"}


def test_rocblas_is_not_called_without_kernels_for_the_gpu(gpu, tmp_path):
    if gpu[0] != "hip":
        pytest.skip("rocBLAS is HIP's")
    program = """
x = st.Tensor.ones(170, 170, device=device)
try:
    print((x @ x).tolist()[0][0])
except st.DeviceError as error:
    print(json.dumps(error.call))
"""
    env = {"FAKE_GPU_FAIL": "rocblas_sgemm:13"}
    assert run(gpu, program, **env) == "rocblas_sgemm"
    (tmp_path / "TensileLibrary_lazy_gfx1030.dat").touch()
    assert run(gpu, program, ROCBLAS_TENSILE_LIBPATH=str(tmp_path), **env) == 170


def check_devices(env, *flags):
    command = [sys.executable, "-m", "spiraltorch", "devices", "--check", *flags]
    env = os.environ | env | {"SPIRALTORCH_WGPU_SOFTWARE": "0"}
    return subprocess.run(command, capture_output=True, text=True, check=False, env=env)


def test_the_device_check_passes_on_the_cpu_and_says_what_is_missing():
    done = check_devices(ABSENT)
    assert done.returncode == 0 and done.stdout.endswith("All checks passed.\n"), done.stdout
    assert st.__version__ in done.stdout and "cuda is not available: libcuda" in done.stdout


@pytest.mark.tier("gpu")
def test_the_device_check_passes_on_a_gpu(gpu):
    report = json.loads(check_devices(gpu[1], "--json").stdout)
    assert report["passed"] and gpu[0] in [one["device"] for one in report["devices"]], report


def test_the_device_check_reports_every_failure(gpu):
    fails = {"FAKE_GPU_FAIL": "nvrtcCompileProgram:6,hiprtcCompileProgram:6"}
    done = check_devices(gpu[1] | fails | {"SPIRALTORCH_CACHE_DIR": ""}, "--json")
    report = json.loads(done.stdout)
    checks = {one["device"]: one["checks"] for one in report["devices"]}
    assert done.returncode == 1 and not report["passed"]
    assert all(one["passed"] for one in checks["cpu"])
    failed = {one["name"]: one["detail"] for one in checks[gpu[0]] if not one["passed"]}
    assert set(failed) == {one["name"] for one in checks["cpu"]} - {"large product"}  # by BLAS
    assert "does not compile" in failed["softmax"]
