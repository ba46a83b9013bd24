"""Headers of others: fetched where the system has none, and a clear word where they can't be."""

import importlib.util
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest
from conftest import CXX, ROOT

COPIES = {  # name in CMake: its header, its place in the repository, a source that includes it
    "HIGHWAY": ("hwy", "", "backend/cpu/simd/level.cpp"),
    "KISSFFT": ("kissfft/kissfft.hh", "", "zspace/fourier.cpp"),
    "JSON": ("nlohmann", "single_include", "base/json.cpp"),
    "XXHASH": ("xxhash.h", "", "base/checksum.cpp"),
    "CLI11": ("CLI", "include", "command/parser.cpp"),
    "WEBGPU_HEADERS": (None, "", "backend/wgpu/adapters.cpp"),
}
LINKED = ("Z", "ZSTD", "LZMA", "EXPAT", "YAML", "UTF8PROC")


def configure(root, build, *options):
    """CMake's run with the system's own headers hidden."""
    return subprocess.run(
        ["cmake", "-S", root, "-B", build, "-G", "Ninja", "-DSPIRALTORCH_BUILD_TESTS=OFF"]
        + ["-DSPIRALTORCH_UNITS=OFF"]  # so that one source can be built alone
        + ["-DCMAKE_IGNORE_PATH=/usr/include;/usr/include/kissfft;/usr/local/include"]
        # What unpacks files is taken from the system: its sources are no headers.
        + [f"-DSPIRALTORCH_{name}_INCLUDE=/usr/include" for name in LINKED]
        + ["-DPython_EXECUTABLE=/nonexistent", *options],
        capture_output=True,
        text=True,
        check=False,
        env=os.environ | {"LC_ALL": "C"},
    )


@pytest.fixture
def copies(tmp_path):
    """Folders as the fetched repositories are laid out."""
    wgpu = importlib.util.find_spec("wgpu")
    if wgpu is None or not pathlib.Path("/usr/include/hwy").is_dir():
        pytest.skip("PyPI's wgpu or the system's headers, which are copied here, are missing")
    out = {}
    for name, (header, folder, _) in COPIES.items():
        source = pathlib.Path("/usr/include", header) if header else None
        if source is None:
            source = pathlib.Path(wgpu.submodule_search_locations[0], "resources", "webgpu.h")
        out[name] = tmp_path / name
        target = out[name] / folder / source.name
        target.parent.mkdir(parents=True)
        (shutil.copytree if source.is_dir() else shutil.copy)(source, target)
    return out


@pytest.mark.tier("compilers")
def test_fetched_headers_serve_where_the_system_has_none(root, tmp_path, copies):
    build = tmp_path / "build"
    variable = "FETCHCONTENT_SOURCE_DIR_SPIRALTORCH"
    options = [f"-D{variable}_{name}={path}" for name, path in copies.items()]
    # What unpacks files comes as libraries, whose headers go with them.
    options += [f"-DSPIRALTORCH_{name}_INCLUDE=/usr/include" for name in LINKED]
    done = configure(root, build, *options)
    assert done.returncode == 0, done.stderr
    cache = (build / "CMakeCache.txt").read_text()
    for name in ("HIGHWAY", "KISSFFT", "JSON", "XXHASH", "CLI11", "WEBGPU"):
        found = re.search(rf"^SPIRALTORCH_{name}_INCLUDE:PATH=(.*)$", cache, re.MULTILINE)[1]
        assert found.startswith(str(tmp_path)), found
    objects = [f"CMakeFiles/spiraltorch.dir/src/{source}.o" for _, _, source in COPIES.values()]
    subprocess.run(["ninja", "-C", build, *objects], check=True, capture_output=True)


def test_without_a_network_the_packages_are_named(root, tmp_path):
    done = configure(root, tmp_path / "build", f"-DSPIRALTORCH_MIRROR=file://{tmp_path}/nothing")
    assert done.returncode != 0
    for line in ("apt install libhwy-dev", "dnf install highway-devel", "brew install highway"):
        assert line in done.stderr


@pytest.mark.parametrize("version", ["0.43.1", "0.74.0"])
def test_an_untested_cpp_httplib_is_refused(root, tmp_path, version):
    (tmp_path / "httplib.h").write_text(f'#define CPPHTTPLIB_VERSION "{version}"\n')
    names = ("HIGHWAY", "KISSFFT", "JSON", "XXHASH", "CLI11", "HTTPLIB")
    options = [f"-DSPIRALTORCH_{name}_INCLUDE={tmp_path}" for name in names]
    done = configure(root, tmp_path / "build", *options)
    assert done.returncode != 0 and "of version 0.43.2 to 0.73.0" in " ".join(done.stderr.split())


def test_debians_packages_suffice_without_github_and_micromamba(root, tmp_path):
    if not pathlib.Path("/usr/include/hwy").is_dir():
        pytest.skip("the system's headers are missing")
    (tmp_path / "httplib.h").write_text('#define CPPHTTPLIB_VERSION "0.11.4"\n')  # as Debian 12's
    micromamba = tmp_path / "micromamba"  # a stand-in, which only records that it ran
    micromamba.write_text(f"#!/bin/sh\ntouch '{tmp_path}/ran'\n")
    micromamba.chmod(0o755)
    command = ["cmake", "-S", root, "-B", tmp_path / "build", "-G", "Ninja"]
    command += [f"-DSPIRALTORCH_MIRROR=file://{tmp_path}/nothing", "-DSPIRALTORCH_BUILD_TESTS=OFF"]
    command += [f"-DCMAKE_PROGRAM_PATH={tmp_path}", f"-DCMAKE_INCLUDE_PATH={tmp_path}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    if "HTTPLIB_INCLUDE-NOTFOUND" not in (tmp_path / "build" / "CMakeCache.txt").read_text():
        pytest.skip("the system has a suitable cpp-httplib")
    assert done.stderr.count("built without its HTTP server") == 1
    assert "-DSPIRALTORCH_USE_MICROMAMBA=ON" in done.stderr
    assert not (tmp_path / "ran").exists()
    unit = (tmp_path / "build" / "src" / "units" / "serve.cpp").read_text()
    assert "http_missing.cpp" in unit
    missing = root / "src" / "serve" / "http_missing.cpp"
    compiler = [CXX, "-std=c++23", "-fsyntax-only", f"-I{root}/include", f"-I{root}/src"]
    subprocess.run([*compiler, missing], check=True)

    command += ["-DSPIRALTORCH_SERVER=ON", "-DSPIRALTORCH_USE_MICROMAMBA=ON"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "SPIRALTORCH_HTTPLIB_INCLUDE" in done.stderr
    assert (tmp_path / "ran").exists()


@pytest.mark.parametrize(
    "option, message",
    [
        ("SPIRALTORCH_BUILD_PYTHON", "The Python package needs the taxonomy toolkit"),
        ("SPIRALTORCH_SERVER", "The server is a part of the taxonomy toolkit"),
    ],
)
def test_what_needs_the_toolkit_is_refused_without_it(root, tmp_path, option, message):
    options = [
        f"-DSPIRALTORCH_{name}_INCLUDE={tmp_path}"
        for name in ("HIGHWAY", "KISSFFT", "JSON", "XXHASH")
    ]
    options += ["-DSPIRALTORCH_BACKENDS=cpu", "-DSPIRALTORCH_TOOLKIT=OFF", f"-D{option}=ON"]
    done = configure(root, tmp_path / "build", *options)
    assert done.returncode != 0
    assert message in " ".join(done.stderr.split())


def documented_backends():
    page = (ROOT / "docs" / "install.md").read_text(encoding="utf-8")
    listed = re.findall(r'^\| `--features .+` \| `"([a-z;]+)"` \|', page, flags=re.MULTILINE)
    assert len(listed) == 4
    return sorted(set(listed))


@pytest.mark.xdist_group("backends")
@pytest.mark.parametrize("backends", documented_backends())
def test_a_wheel_can_be_configured_with_the_documented_back_ends(root, tmp_path_factory, backends):
    for package in ("nanobind", "wgpu"):
        if importlib.util.find_spec(package) is None:
            pytest.skip(f"{package}, which pip installs for a build, is missing")
    if not pathlib.Path("/usr/include/hwy").is_dir():
        pytest.skip("the system's headers are missing")

    build = tmp_path_factory.getbasetemp() / "backends"  # shared, so CMake probes only once
    wheel = ["BUILD_PYTHON=ON", "BUILD_TESTS=OFF", "INSTALL=OFF", f"BACKENDS={backends}"]
    offline = ["SERVER=OFF", f"MIRROR=file://{build}"]
    command = ["cmake", "-S", root, "-B", build, "-G", "Ninja"]
    command += [f"-DPython_EXECUTABLE={sys.executable}"]
    command += [f"-DSPIRALTORCH_{option}" for option in wheel + offline]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr

    registry = (build / "src" / "runtime" / "builtin_backends.inc").read_text(encoding="utf-8")
    assert re.findall(r"BackendInfo (\w+)_backend", registry) == backends.split(";")
    installed = (build / "python" / "cmake_install.cmake").read_text(encoding="utf-8")
    assert ("wgpu_native" in installed) == ("wgpu" in backends)
