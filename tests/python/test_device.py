"""Descriptions of devices and the probe for HIP; each environment in its own process."""

import json
import os
import pathlib
import shutil
import subprocess
import sys

import pytest
from conftest import build_fake_gpu, installed_wheel, run_program

import spiraltorch as st

KEYS = [
    "backend",
    "lane_width",
    "max_workgroup",
    "subgroup",
    "shared_mem_per_workgroup",
    "device",
    "available",
    "source",
    "name",
    "driver",
    "arch",
    "compute_units",
    "memory_bytes",
    "cache_bytes",
    "libraries",
    "fingerprint",
    "error",
]
NOWHERE = "/nonexistent/library.so"
HINTS = (
    "SPIRALTORCH_DEVICE",
    "SPIRALTORCH_FORCE_HIP",
    "ROCM_PATH",
    "HIP_PATH",
    "ROCM_VISIBLE_DEVICES",
    "ROCR_VISIBLE_DEVICES",
    "HIP_VISIBLE_DEVICES",
    "GPU_DEVICE_ORDINAL",
    "CUDA_VISIBLE_DEVICES",
)
LIBRARIES = [
    "AMDHIP64",
    "HIPRTC",
    "ROCBLAS",
    "RCCL",
    "CUDA",
    "NVRTC",
    "CUBLASLT",
    "NCCL",
    "WGPU_NATIVE",
]
GOLDEN = json.loads(
    (pathlib.Path(__file__).parents[1] / "golden" / "rank.json").read_text(encoding="utf-8")
)


def evaluate(expression, **env):
    """The value of an expression in a new process without vendors' libraries, bar those in env."""
    full = {k: v for k, v in os.environ.items() if k not in HINTS}
    full |= {f"SPIRALTORCH_LIB_{name}": NOWHERE for name in LIBRARIES}
    source = f"import json, pathlib, spiraltorch as st\nprint(json.dumps({expression}))"
    done = run_program(source, full | env)
    assert done.stderr == ""
    return json.loads(done.stdout)


@pytest.fixture(scope="module")
def fake_hip(root, tmp_path_factory):
    out = tmp_path_factory.mktemp("fake") / "libfake_hip.so"
    build_fake_gpu(root, out, "-DFAKE_HIP")
    return {"SPIRALTORCH_LIB_AMDHIP64": str(out)}


def test_the_cpu_describes_itself():
    caps = st.describe_device("CPU")
    assert list(caps) == KEYS
    assert caps["backend"] == caps["device"] == "cpu"
    assert caps["available"] is True and caps["source"] == "queried"
    assert caps["subgroup"] is False and caps["shared_mem_per_workgroup"] is None
    assert caps["driver"] is None and caps["error"] is None and caps["libraries"] == {}
    assert caps["max_workgroup"] == st.num_threads()
    assert caps["lane_width"] >= 1 and caps["arch"] and caps["name"]
    assert len(caps["fingerprint"]) == 16 and int(caps["fingerprint"], 16) >= 0
    assert st.SpiralSession(device="cpu").device_caps() == caps
    assert 1 <= caps["compute_units"] <= len(os.sched_getaffinity(0))
    assert 0 < caps["memory_bytes"] <= os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")


def test_the_cpu_has_the_caches_that_this_process_reaches():
    found = {}
    for cpu in os.sched_getaffinity(0):
        folders = pathlib.Path(f"/sys/devices/system/cpu/cpu{cpu}/cache").glob("index*")
        levels = {int((f / "level").read_text()): f for f in folders if (f / "size").exists()}
        if levels:
            last = levels[max(levels)]
            size = (last / "size").read_text().strip()
            found[(last / "shared_cpu_list").read_text()] = int(size.removesuffix("K")) * 1024
    if not found:
        pytest.skip("this system tells nothing of caches")
    assert st.describe_device("cpu")["cache_bytes"] == sum(found.values())


@pytest.mark.parametrize(
    "name, device, libraries",
    [
        ("cuda:3", "cuda:3", ["libcuda", "libnvrtc", "libcublasLt", "libnccl"]),
        ("HIP", "hip", ["libamdhip64", "libhiprtc", "librocblas", "librccl"]),
        ("wgpu", "wgpu", ["libwgpu_native"]),
        ("mps", "wgpu", ["libwgpu_native"]),
    ],
)
def test_an_absent_device_has_a_template_and_a_reason(name, device, libraries):
    caps = evaluate(f"st.describe_device({name!r})")
    assert list(caps) == KEYS
    assert caps["device"] == device and caps["backend"] == device.split(":")[0]
    assert caps["available"] is False and caps["source"] == "template"
    assert caps["error"] and caps["name"] is None and caps["memory_bytes"] is None
    assert list(caps["libraries"]) == libraries
    assert all(NOWHERE in reason for reason in caps["libraries"].values())


def test_auto_is_the_default_and_follows_the_environment():
    assert evaluate("st.describe_device()['device']") == "cpu"
    assert evaluate("st.describe_device(None)['device']") == "cpu"
    assert evaluate("st.describe_device('auto')['device']", SPIRALTORCH_DEVICE="hip:2") == "hip:2"
    assert evaluate("st.describe_device('cpu')['device']", SPIRALTORCH_DEVICE="tpu") == "cpu"


def test_threads_and_instructions_follow_the_environment():
    assert evaluate("st.num_threads()", SPIRALTORCH_NUM_THREADS="3") == 3
    lanes = "st.describe_device('cpu')['lane_width']"
    widest = st.describe_device("cpu")["lane_width"]
    assert evaluate(lanes) == widest
    # Four float32 numbers in 128 bits; a build for one machine knows its own instructions alone.
    expected = {4} if installed_wheel() else {4, widest}
    assert evaluate(lanes, SPIRALTORCH_SIMD="sse4") in expected


@pytest.mark.parametrize("name, expected", GOLDEN["device_strings"])
def test_device_strings(name, expected):
    if name == "gpu":  # recorded as an error, but it names whichever GPU there is
        assert st.describe_device(name)["backend"] in ("cuda", "hip", "wgpu")
        return
    if isinstance(expected, dict):
        with pytest.raises(st.InvalidArgument, match=r"cuda\[:N\]") as caught:
            st.describe_device(name)
        assert caught.value.code == "invalid_value"
        return
    kind, ordinal = expected
    kind = {"mps": "wgpu"}.get(kind, kind)
    if kind != "auto":
        device = f"{kind}:{ordinal}" if ordinal else kind
        assert st.describe_device(name)["device"] == device


@pytest.mark.parametrize("case", GOLDEN["hip_probe"], ids=lambda case: json.dumps(case["env"]))
def test_hints_of_the_environment(case, tmp_path):
    env = {
        name: str(tmp_path) + value if name in ("ROCM_PATH", "HIP_PATH") else value
        for name, value in case["env"].items()
    }
    for path in case["exists"]:
        file = tmp_path / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    probe, available = evaluate("[st.hip_probe(), st.describe_device('hip')['available']]", **env)
    assert list(probe) == ["available", "initialized", "simulated", "error", "devices"]
    assert NOWHERE in probe.pop("error")
    assert probe == case["expect"]
    assert available is False


def test_a_runtime_with_devices(fake_hip):
    assert evaluate("st.hip_probe()", **fake_hip, FAKE_GPU_DEVICES="2") == {
        "available": True,
        "initialized": True,
        "simulated": False,
        "error": None,
        "devices": [
            {"id": 0, "name": "Fake Instinct 0", "multi_node": False},
            {"id": 1, "name": "Fake Instinct 1", "multi_node": False},
        ],
    }
    rccl = {"SPIRALTORCH_LIB_RCCL": fake_hip["SPIRALTORCH_LIB_AMDHIP64"]}
    assert evaluate("st.hip_probe()['devices'][0]['multi_node']", **fake_hip, **rccl) is True


@pytest.mark.parametrize("visible, names", [("1", [1]), ("1,0", [1, 0])])
def test_a_runtime_shows_the_visible_devices(fake_hip, visible, names):
    env = {"FAKE_GPU_DEVICES": "2", "HIP_VISIBLE_DEVICES": visible}
    found = evaluate("st.hip_probe()['devices']", **fake_hip, **env)
    assert [(d["id"], d["name"]) for d in found] == [
        (i, f"Fake Instinct {name}") for i, name in enumerate(names)
    ]


def test_a_runtime_whose_devices_are_hidden(fake_hip):
    env = {"FAKE_GPU_DEVICES": "2", "HIP_VISIBLE_DEVICES": "7"}
    probe, caps = evaluate("[st.hip_probe(), st.describe_device('hip')]", **fake_hip, **env)
    assert probe["error"] == caps["error"] == "hipGetDeviceCount: hipErrorNoDevice (100)"
    assert probe["initialized"] is caps["available"] is False


def test_a_runtime_describes_its_devices(fake_hip):
    caps = evaluate("st.describe_device('hip:1')", **fake_hip, FAKE_GPU_DEVICES="2")
    assert list(caps) == KEYS
    assert caps["available"] is True and caps["source"] == "queried" and caps["error"] is None
    assert (caps["lane_width"], caps["max_workgroup"], caps["compute_units"]) == (64, 512, 104)
    assert (caps["name"], caps["arch"]) == ("Fake Instinct 1", "gfx90a")
    assert caps["driver"] == "driver 6.2.41134, runtime 6.3.42131"
    assert caps["libraries"]["libamdhip64"] == "6.3.42131"
    assert NOWHERE in caps["libraries"]["librocblas"]
    found = evaluate("st.devices()", **fake_hip, FAKE_GPU_DEVICES="2")
    assert [d["device"] for d in found] == ["cpu", "hip", "hip:1"]
    assert found[2] == caps


@pytest.mark.parametrize(
    "env, step",
    [
        ({"FAKE_GPU_FAIL": "hipInit:100"}, "hipInit: hipErrorNoDevice (100)"),
        ({"FAKE_GPU_FAIL": "hipGetDeviceCount:3"}, "hipGetDeviceCount: hipErrorUnknown (3)"),
        ({"FAKE_GPU_DEVICES": "0"}, "hipGetDeviceCount: no device"),
    ],
)
def test_the_failing_step_is_named(fake_hip, env, step):
    probe, caps = evaluate("[st.hip_probe(), st.describe_device('hip')]", **fake_hip, **env)
    assert probe["error"] == caps["error"] == step
    assert probe["initialized"] is caps["available"] is False
    assert caps["libraries"]["libamdhip64"] == "6.3.42131"


def test_the_command_lists_devices(fake_hip):
    done = subprocess.run(
        [sys.executable, "-m", "spiraltorch", "devices"],
        capture_output=True,
        text=True,
        check=True,
        env=os.environ | fake_hip,
    )
    first, last = done.stdout.splitlines()[0], done.stdout.splitlines()[-1]
    assert first.startswith("cpu ") and "cores" in first
    assert last.startswith("hip ") and "gfx90a, 104 units, 64 GiB" in last


def test_importing_opens_no_library(fake_hip):
    """The fake is mapped by the probe, not by the import."""
    mapped = "'libfake_hip' in pathlib.Path('/proc/self/maps').read_text()"
    assert evaluate(f"[{mapped}, st.hip_probe()['initialized'], {mapped}]", **fake_hip) == [
        False,
        True,
        True,
    ]


def test_libraries_beside_the_package_and_in_runtime_packages(root, tmp_path):
    """Beside the package comes first; a library that lacks a symbol names its file."""
    shutil.copytree(pathlib.Path(st.__file__).parent, tmp_path / "spiraltorch")
    packaged = tmp_path / "nvidia" / "rocm" / "lib" / "libamdhip64.so.7"
    packaged.parent.mkdir(parents=True)
    build_fake_gpu(root, packaged, "-DFAKE_HIP", "-DFAKE_HIP_NO_COUNT")
    env = {"PYTHONPATH": str(tmp_path), "SPIRALTORCH_LIB_AMDHIP64": ""}
    missing = "{}: no symbol hipGetDeviceCount"
    assert evaluate("st.hip_probe()['error']", **env) == missing.format(packaged)
    beside = tmp_path / "spiraltorch" / "libamdhip64.so.6"
    shutil.copy(packaged, beside)
    assert evaluate("st.hip_probe()['error']", **env) == missing.format(beside)


def test_unused_memory_goes_back(device):
    def resident():
        with open("/proc/self/statm", encoding="ascii") as file:
            return int(file.read().split()[1]) * 4096

    x = st.Tensor.ones(4096, 4096).to(device)
    kept = x * 2
    assert kept.max().item() == 2  # waits for a GPU, whose pending work would add to the memory
    del x, kept
    before = resident()
    st.free_unused_memory(device)
    assert before - resident() > 60 << 20


def test_detours_over_the_host_are_counted(device):
    before = st.host_detours(device)
    st.Tensor.ones(2, 2).to(device).sum().item()
    assert st.host_detours(device) == before
    assert st.host_detours("cpu") == 0
    with pytest.raises(st.InvalidArgument, match="host_detours"):
        st.host_detours("tpu")
