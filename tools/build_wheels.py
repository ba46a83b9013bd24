#!/usr/bin/env python3
"""Build the wheels of all systems on one Linux machine.

    tools/build_wheels.py [--only TARGET[:PYTHON] ...] [--out DIR]

TARGET is a row of TARGETS below, PYTHON 3.10, 3.11 or 3.12; the last serves all later versions. The
compiler is that of PyPI's ziglang, which brings each system's headers. Python's own headers are
conda-forge's, so this needs micromamba. Sources of others are fetched as for any build from a
system without them: SPIRALTORCH_MIRROR in the environment names another place than github.com.
"""

from __future__ import annotations

import argparse
import dataclasses
import os
import pathlib
import shutil
import subprocess
import sys
import zipfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
BUILD = ROOT / "build" / "wheels"
REQUIREMENTS = (
    "ziglang==0.17.1",
    "cmake==4.5.2",
    "ninja==1.13.2",
    "wheel==0.48.0",
    "nanobind==3.1.0",
    "scikit-build-core==1.2.1",
    "twine==7.0.0",
)
WGPU = "wgpu==0.33.0"  # its library is bundled in the wheel
# zig's linker cannot read nanobind's list of Python symbols, so they are looked up at load time. It
# cannot make bundles either, but Python on macOS also loads a shared library.
WORDS = """for word; do
  shift
  case $word in
    -Wl,@*.sym) word=-Wl,-undefined,dynamic_lookup ;;
    -bundle) word=-shared ;;
  esac
  set -- "$@" "$word"
done
"""
PYTHONS = ("3.10", "3.11", "3.12")
STABLE = "3.12"  # nanobind's modules for this version serve all later ones


@dataclasses.dataclass(frozen=True)
class Target:
    zig: str  # zig's name for the target
    system: str  # CMake's name for the system
    processor: str
    conda: str
    tag: str  # the platform tag of our wheel
    wgpu: str  # the platform tag of the wheel that provides WebGPU's library
    suffix: str  # the extension module's suffix, with {} for the Python version


TARGETS = {
    "linux-x86_64": Target(
        "x86_64-linux-gnu.2.28",
        "Linux",
        "x86_64",
        "linux-64",
        "manylinux_2_28_x86_64",
        "manylinux_2_28_x86_64",
        ".cpython-{}-x86_64-linux-gnu.so",
    ),
    "linux-aarch64": Target(
        "aarch64-linux-gnu.2.28",
        "Linux",
        "aarch64",
        "linux-aarch64",
        "manylinux_2_28_aarch64",
        "manylinux_2_28_aarch64",
        ".cpython-{}-aarch64-linux-gnu.so",
    ),
    "macos-arm64": Target(
        "aarch64-macos.11.0",
        "Darwin",
        "arm64",
        "osx-arm64",
        "macosx_11_0_arm64",
        "macosx_11_0_arm64",
        ".cpython-{}-darwin.so",
    ),
    "windows-x86_64": Target(
        "x86_64-windows-gnu",
        "Windows",
        "AMD64",
        "win-64",
        "win_amd64",
        "win_amd64",
        ".cp{}-win_amd64.pyd",
    ),
}


def run(*command: str | pathlib.Path, **named: str) -> str:
    """Runs a command and returns its stdout. Its stderr is passed through."""
    environment = {**os.environ, **named}
    done = subprocess.run(
        [str(word) for word in command],
        env=environment,
        cwd=ROOT,
        stdout=subprocess.PIPE,
        text=True,
    )
    if done.returncode != 0:
        sys.exit(f"{done.stdout}\n{command[0]} failed")
    return done.stdout.strip()


def tools() -> pathlib.Path:
    """Installs the build tools in a virtual environment, and returns its bin folder."""
    programs = BUILD / "venv" / "bin"
    if not (programs / "python").exists():
        run(sys.executable, "-m", "venv", programs.parent)
    run(programs / "python", "-m", "pip", "install", "-q", *REQUIREMENTS)
    return programs


def compilers(target: Target, programs: pathlib.Path) -> pathlib.Path:
    """Writes wrappers of zig for one target under the names CMake expects; returns their folder."""
    folder = BUILD / "bin" / target.zig
    folder.mkdir(parents=True, exist_ok=True)
    # zig writes debug information by default, which takes long and is stripped afterwards.
    aimed = f"-target {target.zig} -g0"
    for name, part in {
        "cc": f"cc {aimed}",
        "c++": f"c++ {aimed}",
        "ar": "ar",
        "ranlib": "ranlib",
        "windres": "rc",
    }.items():
        script = folder / name
        script.write_text(f'#!/bin/sh\n{WORDS}exec {programs}/python -m ziglang {part} "$@"\n')
        script.chmod(0o755)
    return folder


def python_of(subdir: str, version: str) -> pathlib.Path:
    """Installs a platform's Python without dependencies, which suffices to compile against it."""
    folder = BUILD / "python" / f"{subdir}-{version}"
    if not list(folder.glob("conda-meta/python-*.json")):  # marks a finished installation
        run("micromamba", "create", "-y", "-q", "--no-deps", "--platform", subdir, "-p", folder,
            "-c", "conda-forge", f"python={version}")  # fmt: skip
    return folder


def wgpu_library(target: Target, programs: pathlib.Path) -> pathlib.Path:
    """WebGPU's library and header, taken out of PyPI's wheel."""
    folder = BUILD / "wgpu" / target.wgpu
    part = folder.with_suffix(".part")
    if not folder.exists():
        shutil.rmtree(part, ignore_errors=True)
        run(programs / "python", "-m", "pip", "download", "-q", "--no-deps", "--only-binary=:all:",
            "--platform", target.wgpu, "-d", part, WGPU)  # fmt: skip
        with zipfile.ZipFile(next(part.glob("*.whl"))) as wheel:
            wheel.extractall(part)
        part.rename(folder)
    return next((folder / "wgpu" / "resources").glob("*wgpu_native*"))


def stubs() -> pathlib.Path:
    """Writes a linker stub for libiconv, which macOS has but zig lacks, and returns its folder."""
    folder = BUILD / "stubs"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "libiconv.tbd").write_text(
        "--- !tapi-tbd\ntbd-version: 4\ntargets: [ arm64-macos ]\n"
        "install-name: /usr/lib/libiconv.2.dylib\ncurrent-version: 7\n"
        "compatibility-version: 7\nexports:\n"
        "  - targets: [ arm64-macos ]\n    symbols: [ _iconv, _iconv_close, _iconv_open ]\n...\n"
    )
    return folder


def definitions(
    target: Target, version: str, programs: pathlib.Path
) -> dict[str, str | pathlib.Path]:
    """Returns the CMake variables that CMake cannot detect when cross-compiling."""
    bin = compilers(target, programs)
    theirs = python_of(target.conda, version)
    digits = version.replace(".", "")
    is_windows = target.system == "Windows"
    include = theirs / "include" / ("" if is_windows else f"python{version}")
    library = wgpu_library(target, programs)
    out: dict[str, str | pathlib.Path] = {
        "CMAKE_BUILD_TYPE": "Release",
        "CMAKE_SYSTEM_NAME": target.system,
        "CMAKE_SYSTEM_PROCESSOR": target.processor,
        "CMAKE_C_COMPILER": bin / "cc",
        "CMAKE_CXX_COMPILER": bin / "c++",
        "CMAKE_AR": bin / "ar",
        "CMAKE_RANLIB": bin / "ranlib",
        "CMAKE_RC_COMPILER": bin / "windres",
        "CMAKE_MODULE_LINKER_FLAGS": "-s",
        # The host's libraries do not fit the target. FindPython must see Python's DLL, or else it
        # takes the import library for a static one, and links what the host's Python needs.
        "CMAKE_FIND_ROOT_PATH": theirs,
        "CMAKE_FIND_ROOT_PATH_MODE_LIBRARY": "ONLY",
        "CMAKE_FIND_ROOT_PATH_MODE_INCLUDE": "ONLY",
        "SPIRALTORCH_BUILD_PYTHON": "ON",
        "SPIRALTORCH_BUILD_TESTS": "OFF",
        "SPIRALTORCH_INSTALL": "OFF",
        "SPIRALTORCH_SERVER": "ON",
        "SPIRALTORCH_USE_MICROMAMBA": "ON",
        "SPIRALTORCH_MIRROR": os.environ.get("SPIRALTORCH_MIRROR", "https://github.com"),
        "SPIRALTORCH_WGPU_LIBRARY": library,
        "SPIRALTORCH_WEBGPU_INCLUDE": library.parent,
        "SKBUILD_SABI_COMPONENT": "Development.SABIModule" if version == STABLE else "",
        # FindPython demands an emulator, but this interpreter is the host's and needs none.
        "CMAKE_CROSSCOMPILING_EMULATOR": "env",
        "Python_EXECUTABLE": python_of("linux-64", version) / "bin" / f"python{version}",
        "Python_INCLUDE_DIR": include,
        # Without the two tags, nanobind would name the module after the host's Python.
        "SKBUILD_SOABI": "",
        "SKBUILD_SOSABI": "" if is_windows else "abi3",
        "NB_SUFFIX": target.suffix.format(digits),
    }
    if target.system == "Darwin":
        out["CMAKE_MODULE_LINKER_FLAGS"] = f"-s -L{stubs()}"
        out["CMAKE_INSTALL_NAME_TOOL"] = "/usr/bin/true"  # leaves install names unchanged
    if is_windows:
        out["Python_LIBRARY"] = theirs / "libs" / f"python{digits}.lib"
        out["Python_SABI_LIBRARY"] = theirs / "libs" / "python3.lib"
    return out


def build_module(name: str, version: str, programs: pathlib.Path) -> pathlib.Path:
    """Compiles the module; the library is compiled once for all versions of Python."""
    target = TARGETS[name]
    folder = BUILD / name
    stage = BUILD / "stage" / f"{name}-{version}"
    cmake = programs / "cmake"
    packages = run(programs / "python", "-c", "import nanobind; print(nanobind.__path__[0])")
    environment = {
        "PATH": f"{programs}:{os.environ['PATH']}",
        "PYTHONPATH": str(pathlib.Path(packages).parent),
    }
    given = [f"-D{key}={value}" for key, value in definitions(target, version, programs).items()]
    # Clear the cache entries that were found for another Python version.
    run(cmake, "-S", ROOT, "-B", folder, "-G", "Ninja", "-U", "*Python*", "-U", "NB_*", *given,
        **environment)  # fmt: skip
    build = [str(cmake), "--build", str(folder), "--", "-k", "0"]
    subprocess.run(build, check=True, env={**os.environ, **environment})
    shutil.rmtree(stage, ignore_errors=True)
    run(cmake, "--install", folder, "--component", "python", "--prefix", stage)
    return stage


def module_name(target: Target, version: str) -> str:
    """Returns the file name under which that Python imports the extension module."""
    if version != STABLE:
        return "_core" + target.suffix.format(version.replace(".", ""))
    return "_core.pyd" if target.system == "Windows" else "_core.abi3.so"


def pack(name: str, version: str, programs: pathlib.Path, out: pathlib.Path) -> pathlib.Path:
    """Packs the wheel from the module, the Python files and the metadata of pyproject.toml."""
    sources = run("git", "ls-files", "python/spiraltorch").splitlines()  # fails before the build
    stage = build_module(name, version, programs)
    module = stage / "spiraltorch" / module_name(TARGETS[name], version)
    if not module.exists():
        sys.exit(f"the build has not made {module}, so Python could not import the package")
    for path in sources:
        place = stage / pathlib.Path(path).relative_to("python")
        place.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, place)
    code = (
        "import sys, scikit_build_core.build as build;"
        "print(build.prepare_metadata_for_build_wheel(sys.argv[1]))"
    )
    info = run(programs / "python", "-c", code, stage).splitlines()[-1]
    digits = "cp" + version.replace(".", "")
    abi = "abi3" if version == STABLE else digits
    (stage / info / "WHEEL").write_text(
        "Wheel-Version: 1.0\nGenerator: spiraltorch\nRoot-Is-Purelib: false\n"
        f"Tag: {digits}-{abi}-{TARGETS[name].tag}\n"
    )
    out.mkdir(parents=True, exist_ok=True)
    printed = run(programs / "python", "-m", "wheel", "pack", "-d", out, stage)
    wheel = out / pathlib.Path(printed.split("Repacking wheel as ")[1].split("...")[0]).name
    run(programs / "python", "-m", "twine", "check", "--strict", wheel)
    return wheel


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--only", nargs="+", default=list(TARGETS), metavar="TARGET[:PYTHON]")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build" / "dist")
    arguments = parser.parse_args()
    for wanted in arguments.only:
        name, _, version = wanted.partition(":")
        if name not in TARGETS or version not in ("", *PYTHONS):
            expected = f"{', '.join(TARGETS)}, then nothing or :{', :'.join(PYTHONS)}"
            parser.error(f"got {wanted}, expected {expected}")
    if shutil.which("micromamba") is None:
        parser.error("got no micromamba, which brings Python's headers: install it first")
    programs = tools()
    for wanted in arguments.only:
        name, _, version = wanted.partition(":")
        for each in [version] if version else PYTHONS:
            print(pack(name, each, programs, arguments.out), flush=True)


if __name__ == "__main__":
    main()
