#!/usr/bin/env bash
# What takes too long for every change. Run it by hand after ./test.sh, before work is called done.
#
# tools/long_checks.sh [PART...]: by default all parts, which takes several hours on two cores.
# A part that fails does not stop the others. Each adds a line to build/long_checks.log.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh
python=$PWD/build/venv/bin/python
export XDG_RUNTIME_DIR="$PWD/build/xdg"
parts=(headers alone arm compilers wheels bridges sanitizers cards lengths ontologies ranks lines fuzz)

check_headers() {
  say "Each public header alone"
  cmake --build --preset dev --target all_verify_interface_header_sets
}

check_alone() {
  say "Each source alone, without precompiled headers: it includes what it uses"
  cmake --preset dev -B build/alone -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG= \
    -DSPIRALTORCH_UNITS=OFF -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON -DSPIRALTORCH_NATIVE=ON \
    -DSPIRALTORCH_BUILD_PYTHON=ON -DPython_EXECUTABLE="$python"
  cmake --build build/alone -- -k 0
}

check_arm() {
  say "The library's sources for 64-bit ARM, syntax alone"
  tools/check_arm.sh
}

check_compilers() {
  say "Every compiler and mode, and strangers' projects upon each"
  tools/check_compilers.sh
}

check_wheels() {
  say "The wheels of all systems, each where nothing of ours is installed"
  tools/build_wheels.py
  tools/check_wheels.sh
}

check_bridges() {
  say "The bridges to PyTorch and JAX"
  tools/check_libraries.sh
}

check_sanitizers() {
  say "All C++ tests under the address and undefined-behaviour sanitizers"
  cmake --preset asan -DPython_EXECUTABLE="$python"
  cmake --build --preset asan
  ctest --preset asan --no-tests=error -j 2
}

check_cards() {
  say "Every kernel's text for AMD's cards and NVIDIA's, and every operation on an emulated AMD card"
  tools/check_cards.sh
}

check_lengths() {
  say "The long tests at full length"
  SPIRALTORCH_LONG_TESTS=1 ctest --preset dev --no-tests=error -R '^unit_(cpu|embed)'
  SPIRALTORCH_LONG_TESTS=1 "$python" -m pytest -q tests/python/test_hierarchy_files.py tests/python/test_writers.py
}

check_ontologies() {
  say "The readers on ICD-10-CM and the Gene Ontology"
  ensure_packages r-bioc-go.db
  ensure_venv build/venv simple-icd-10-cm==1.5.0
  "$python" -m pytest -q -rs tests/python/test_forms_{json_xml,ontologies}.py
}

check_ranks() {
  say "Four and eight ranks by both MPIs, and hosts in network namespaces"
  ensure_packages iproute2
  for mpi in openmpi mpich; do
    for count in 4 8; do
      LD_LIBRARY_PATH=build/dev tools/ranks.py $mpi $count build/dev/tests/unit/dist/unit_dist
    done
  done
  SPIRALTORCH_LONG_TESTS=1 "$python" -m pytest -q -rs tests/python/test_dist.py tests/python/test_dist_hosts.py
}

check_lines() {
  say "Lines changed on purpose: a test notices each"
  "$python" tools/check_tests.py
}

check_fuzz() {
  say "Readers against changed files, for ten minutes"
  cd build
  dev/tests/fuzz/fuzz_readers --seconds 600 --seed "$RANDOM"
}

[ $# -gt 0 ] || set -- "${parts[@]}"
for part; do
  if [[ " ${parts[*]} " != *" $part "* ]]; then
    echo "got the part '$part', expected some of: ${parts[*]}" >&2
    exit 2
  fi
done

mkdir -p build
failed=0
summary=""
for part; do
  commit=$(git describe --always --dirty)
  began=$SECONDS
  # Within a condition, a failing command would not end its part.
  set +e
  (set -e && "check_$part")
  status=$?
  set -e
  result=pass
  if [ $status != 0 ]; then result=FAIL failed=1; fi
  summary+=$(echo "$part $result $((SECONDS - began)) $commit" | tee -a build/long_checks.log)$'\n'
done
printf '\npart result seconds commit\n%s' "$summary" | column -t
exit $failed
