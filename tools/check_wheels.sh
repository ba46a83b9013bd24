#!/usr/bin/env bash
# Whether the wheels of tools/build_wheels.py do the main job where nothing of ours is installed: with every Python that
# they promise, in fresh roots of Debian 12 and 13, on 64-bit ARM under QEMU and on Windows under Wine, where a
# program in C++ does the job too. The oldest and the newest Python also run the tests, and
# 3.11 and 3.12 those of data frames.
# macOS can't be run anywhere but on a Mac: its module is inspected.
#
# tools/check_wheels.sh [TARGET...]: targets of tools/build_wheels.py, by default all.
# Needs root, micromamba, Debian for its packages, and the configured build/dev of ./test.sh.
# WINDOWS_BUILD and MAC_BUILD name the folders in which those wheels were built, if that is not build/wheels.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/dev_build.sh
. tools/dev_build.sh
ensure_packages debootstrap qemu-user-static libc6-arm64-cross libstdc++6-arm64-cross wine64 wine unzip llvm
export PIP_ROOT_USER_ACTION=ignore # the environments are ours alone
out=$PWD/build/wheels/check
dist=$PWD/build/dist
pythons=(3.10 3.11 3.12 3.13 3.14 3.15)
rm -rf "$out/scratch"
mkdir -p "$out/scratch"
rm -f "$dist"/*-linux_*.whl # the development build's wheel, which an installer may prefer to a manylinux one

# The job of every user, in an empty folder: "job PYTHON..." runs that Python.
cat >"$out/job.sh" <<'JOB'
set -e
folder=$(mktemp -d)
cd "$folder"
printf 'name,parent\ndog,mammal\ncat,mammal\nmammal,animal\nöre,animal\n' >tree.csv
"$@" -m spiraltorch embed tree.csv --dim 2 --epochs 30 --out tree.st --eval
"$@" -m spiraltorch nearest tree.st dog -k 2
"$@" -m spiraltorch view tree.st --out tree.html
grep -q SpiralTorch tree.html
"$@" -c "import spiraltorch as st; print(st.__version__, st.topk(st.Tensor(1, 3, [1, 3, 2]), 1).indices)"

# The interpreter exits while daemon threads compute, which depends on the wheel's own C++ library.
cat >daemons.py <<'PROGRAM'
import threading, time
import spiraltorch as st

x = st.Tensor.ones(1000, 1000)

def work():
    while True:
        x.exp()

for _ in range(2):
    threading.Thread(target=work, daemon=True).start()
time.sleep(0.2)
PROGRAM
"$@" daemons.py
JOB

check_linux_x86_64() {
  say "Each Python that conda-forge has, from the wheel alone"
  for version in "${pythons[@]}"; do
    environment=$out/python-$version
    [ -d "$environment" ] || micromamba create -y -q -p "$environment" -c conda-forge "python=$version" pip
    "$environment/bin/python" -m pip install -q --no-index --force-reinstall --find-links "$dist" spiraltorch-cpp
    "$environment/bin/python" -c "
import spiraltorch._core as core, sys
wanted = '.abi3.so' if sys.version_info >= (3, 12) else f'.cpython-3{sys.version_info[1]}-x86_64-linux-gnu.so'
assert core.__file__.endswith(wanted), core.__file__"
    bash "$out/job.sh" "$environment/bin/python"
  done

  # The stable ABI begins with 3.12, so the wheels on either side of it must read columns and frames alike.
  for version in "${pythons[0]}" 3.11 3.12 "${pythons[-1]}"; do
    tests=(tests/python)
    [[ $version != 3.1[12] ]] || tests=(tests/python/data/test_holders.py tests/python/data/test_frames.py)
    say "The tests of ./test.sh on Python $version: ${tests[*]}"
    environment=$out/tests-$version
    [ -d "$environment" ] || micromamba create -y -q -p "$environment" -c conda-forge "python=$version" pip
    # Where a pinned version has no wheel for this Python, another serves, and may deprecate what tests use.
    for pinned in $test_requirements; do
      "$environment/bin/python" -m pip install -q --only-binary=:all: "$pinned" 2>/dev/null ||
        "$environment/bin/python" -m pip install -q --prefer-binary "${pinned%==*}"
    done
    "$environment/bin/python" -m pip install -q --no-index --force-reinstall --find-links "$dist" spiraltorch-cpp
    SPIRALTORCH_TEST_RELEASE_WHEEL=1 python=$environment/bin/python python_tests --tier test "${tests[@]}" \
      --max-worker-restart 0 -W default::DeprecationWarning -W default::FutureWarning
  done

  for release in bookworm trixie; do
    say "A fresh root of Debian's $release"
    # shellcheck disable=SC2016 # the inner shell expands these
    in_root "$out" "$release" bash -c 'set -e
      apt-get install -y -qq --no-install-recommends python3-venv >/dev/null
      python3 -m venv /tmp/venv
      /tmp/venv/bin/pip install -q --no-index --force-reinstall --find-links "$1" spiraltorch-cpp
      bash "$2" /tmp/venv/bin/python' - "$dist" "$out/job.sh"
  done
}

check_linux_aarch64() {
  say "64-bit ARM under QEMU"
  arm=$out/arm
  [ -d "$arm" ] || CONDA_OVERRIDE_GLIBC=2.28 micromamba create -y -q --platform linux-aarch64 -p "$arm" -c conda-forge python=3.12
  unzip -qo "$dist"/spiraltorch_cpp-*-cp312-abi3-manylinux*aarch64.whl -d "$arm/lib/python3.12/site-packages"
  bash "$out/job.sh" qemu-aarch64-static -L /usr/aarch64-linux-gnu "$arm/bin/python3.12"
}

check_windows_x86_64() {
  say "Windows under Wine"
  export WINEPREFIX=$out/wine WINEDEBUG=-all
  wine=/usr/lib/wine/wine64
  windows=$out/windows
  [ -d "$windows" ] || micromamba create -y -q --platform win-64 -p "$windows" -c conda-forge python=3.12
  unzip -qo "$dist"/spiraltorch_cpp-*-cp312-abi3-win_amd64.whl -d "$windows/Lib/site-packages"
  # Wine's programs take pipes alone for their standard streams.
  bash "$out/job.sh" "$wine" "$windows/python.exe" 2>&1 </dev/null | cat

  say "Windows' library, in a program of a stranger's, and its command"
  wheels=${WINDOWS_BUILD:-$PWD/build/wheels}
  bin=$wheels/bin/x86_64-windows-gnu
  PATH=$wheels/venv/bin:$PATH
  packages=$(python -c "import nanobind; print(nanobind.__path__[0])")
  PYTHONPATH=$(dirname "$packages") cmake -DSPIRALTORCH_INSTALL=ON "$wheels/windows-x86_64" >"$out/log"
  cmake --build "$wheels/windows-x86_64"
  cmake --install "$wheels/windows-x86_64" --prefix "$out/prefix" >"$out/log"
  cmake -S tests/consumer/find_package -B "$out/program" -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_SYSTEM_NAME=Windows \
    -DCMAKE_CXX_COMPILER="$bin/c++" -DCMAKE_AR="$bin/ar" -DCMAKE_RANLIB="$bin/ranlib" -DCMAKE_RC_COMPILER="$bin/windres" \
    -DCMAKE_PREFIX_PATH="$out/prefix" >"$out/log"
  cmake --build "$out/program"
  {
    "$wine" "$out/program/app.exe"
    cd "$out/scratch"
    "$wine" "$out/prefix/bin/spiraltorch.exe" embed "$(winepath -w ../../../../data/wordnet_mammals.tsv)" --dim 5 \
      --out mammals.st --eval
    "$wine" "$out/prefix/bin/spiraltorch.exe" nearest mammals.st dog.n.01 -k 3
    cd - >/dev/null
  } 2>&1 </dev/null | cat
  test -s "$out/scratch/mammals.st"
}

check_macos_arm64() {
  say "The Mac's module: what it is linked to, and whether any name is missing"
  unzip -qo "$dist"/spiraltorch_cpp-*-cp312-abi3-macosx*.whl -d "$out/scratch/mac"
  wheels=${MAC_BUILD:-$PWD/build/wheels}
  module=$out/scratch/mac/spiraltorch/_core.abi3.so
  llvm-objdump --macho --private-headers "$module" | grep -E '/usr/lib/|minos|CODE_SIGNATURE'
  llvm-nm -u "$module" | awk '{ print $NF }' | sort -u >"$out/scratch/wanted"
  system=$("$wheels/venv/bin/python" -c "import ziglang; print(ziglang.__path__[0])")/lib/libc/darwin/libSystem.tbd
  {
    llvm-nm -g --defined-only "$wheels"/python/osx-arm64-3.12/lib/libpython3.12.dylib | awk '{ print $NF }'
    # shellcheck disable=SC2016 # names may have a dollar sign
    cat "$system" "$wheels/stubs/libiconv.tbd" | grep -oE '[_$A-Za-z0-9.]+'
  } | sort -u >"$out/scratch/there"
  missing=$(comm -23 "$out/scratch/wanted" "$out/scratch/there")
  [ -z "$missing" ] || { echo "missing: $missing" && exit 1; }
  echo "none of $(wc -l <"$out/scratch/wanted") is"
}

[ $# -gt 0 ] || set -- linux-x86_64 linux-aarch64 windows-x86_64 macos-arm64
for target; do "check_${target//-/_}"; done
