#!/usr/bin/env bash
# What takes too long for every change. Run it by hand after ./test.sh, before work is called done.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh
python=$PWD/build/venv/bin/python
export XDG_RUNTIME_DIR="$PWD/build/xdg"

say "Each source alone, without precompiled headers: it includes what it uses"
cmake --preset dev -B build/alone -DCMAKE_BUILD_TYPE=Debug -DSPIRALTORCH_UNITS=OFF \
  -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON -DSPIRALTORCH_NATIVE=ON \
  -DSPIRALTORCH_BUILD_PYTHON=ON -DPython_EXECUTABLE="$python"
cmake --build build/alone

say "Every compiler and mode, and strangers' projects upon each"
tools/check_compilers.sh

say "The wheels of all systems, each where nothing of ours is installed"
tools/build_wheels.py
tools/check_wheels.sh

say "The bridges to PyTorch and JAX"
tools/check_libraries.sh

say "All C++ tests under the address and undefined-behaviour sanitizers"
cmake --preset asan -DPython_EXECUTABLE="$python"
cmake --build --preset asan
ctest --preset asan --no-tests=error -j 2

say "Every kernel's text for AMD's cards and NVIDIA's, and every operation on an emulated AMD card"
tools/check_cards.sh

say "The long tests at full length"
SPIRALTORCH_LONG_TESTS=1 ctest --preset dev --no-tests=error -R '^unit_(cpu|embed)'
SPIRALTORCH_LONG_TESTS=1 "$python" -m pytest -q tests/python/test_hierarchy_files.py tests/python/test_writers.py

say "The readers on ICD-10-CM and the Gene Ontology"
ensure_packages r-bioc-go.db
ensure_venv build/venv simple-icd-10-cm==1.5.0
"$python" -m pytest -q -rs tests/python/test_forms_{json_xml,ontologies}.py

say "Four and eight ranks by both MPIs, and hosts in network namespaces"
ensure_packages iproute2
for mpi in openmpi mpich; do
  for count in 4 8; do
    LD_LIBRARY_PATH=build/dev tools/ranks.py $mpi $count build/dev/tests/unit/dist/unit_dist
  done
done
SPIRALTORCH_LONG_TESTS=1 "$python" -m pytest -q -rs tests/python/test_dist.py tests/python/test_dist_hosts.py

say "Lines changed on purpose: a test notices each"
"$python" tools/check_tests.py

say "Readers against changed files, for ten minutes"
(cd build && dev/tests/fuzz/fuzz_readers --seconds 600 --seed "$RANDOM")
