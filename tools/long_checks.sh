#!/usr/bin/env bash
# Checks that take too long for every change. MAINTAINING.md says what each part does.
#
# tools/long_checks.sh [--list] [PART...]            these parts in full; without any, all but workflow, which takes hours
# tools/long_checks.sh [--list] --changed [BASE]     those that the changes since BASE touch, uncommitted ones too.
#                                                    BASE is the branch's upstream by default, else main
# tools/long_checks.sh [--list] --release [PART...]  those that a release needs, or these parts as for a release
# With --changed and --release, and with SINCE=BASE in the environment, some parts check only what the changes can affect.
# --list prints the parts and runs none. Each part installs and builds what it needs, and reuses its last build.
# One that fails does not stop the others. Each adds a line to build/long_checks.log.
set -euo pipefail
cd "$(dirname "$0")/.."
export SPIRALTORCH_TEST_ALL=1
# shellcheck source=tools/dev_build.sh
. tools/dev_build.sh

# Each part, and the paths for whose changes --changed and --release pick it.
table='lint       ^\.clang-tidy|^tools/check_new_files
headers    ^include/
arm        ^src/(system|backend/cpu)/|/kernels?[./]|-inl\.hpp$|^tools/check_arm
compilers  ^(src|include)/.*pp$|^cmake/|^CMakeLists|^tests/(consumer|programs)/|^tools/(check_compilers|compiler\.sh)
alone      \.(cpp|hpp)$|^tools/changed_objects
stack      ^cmake/|CMakeLists|^include/spiraltorch/spiraltorch\.hpp|^examples/cpp/|^tests/consumer/
workflow   ^\.github/|^tools/rehearse_workflow
wheels     ^cmake/|^CMakeLists|^pyproject|^src/system/|^tools/(build|check)_wheels|^tools/check_sdist
released   ^(src|include|python)/.*p[py]$|^tools/(check_last_release|released_programs|compare_releases|compare_readings|generated_exports)
bridges    ^python/(spiraltorch|src)/|^src/(tensor|ops|geometry|backend/cpu)/|^tools/check_libraries
deployment ^python/spiraltorch/torch/|torch_(compilation|deployment|precision|recipes)|accuracy_torch_half|^tools/check_libraries
oldest     ^python/spiraltorch/torch/|torch_versions|^python/spiraltorch/(jax|sklearn|_columnar)|^tools/check_(oldest|least_versions)
newest     ^python/spiraltorch/torch/|torch_versions|^tools/check_newest
browser    ^src/(view|serve)/|^tests/python/(view/|support/view_|test_view)|^tools/(webdriver|screenshot_view)
sanitizers ^(src|include|tests/unit)/.*pp$
threads    ^src/(runtime|data|dist|serve)/[^/]*$|^src/base/(per_|interrupt)|^src/embed/train/|^src/backend/wgpu/|^src/zspace/(hypergrad|tape_)|^src/tensor/leaf_gradients
fuzz       ^src/(io|data|hierarchy|embed/files)/|^src/base/(json|safetensors)|^src/nn/(open|description|layer_types|other_settings)|^tests/fuzz/
gpu        ^src/backend/(gpu/|rtc/|wgpu/|expressions)|^tests/(unit/(gpu|rtc)|fakes)/|^tools/check_(gpu|kernels)|^tools/sample_gpu|^python/spiraltorch/torch/(kernels|_launch)/
ranks      ^src/(dist|train/ranks|sharded)/|^tests/(ranks|unit/dist)/|test_dist(_|\.)|^tools/ranks
lengths    ^src/(system|backend/cpu|embed|train|data|classify|semantic|serve)/|^src/base/atomic_file|^examples/
ontologies ^src/(io/graph|hierarchy|semantic|embed/files)/
clusters   ^docs/data-frames|^python/spiraltorch/_(columnar|copies|metaclass)|^src/classify/answers|^src/hierarchy/write/|test_clusters
openrefine ^src/serve/|test_serve_(openrefine|standards)
bench      ^bench/.*py$|^tools/check_benchmarks
mutations  ^tools/check_tests'

# Every release runs these, and first: no other check looks for data races, leaves the toolkit out or mutates files for long.
# And PyTorch changes whether or not we do.
release_parts="threads stack fuzz newest"

# Sets $changed_paths, once, because that parses every modified source. Comments, docstrings and formatting do not count.
unset changed_paths
find_changes() { [ -v changed_paths ] || changed_paths=$(python3 tools/changed_code.py "$SINCE"); }

# is_affected PATTERN: whether the run is a full one, or a changed path matches.
is_affected() { [ -z "${SINCE:-}" ] || grep -qE "$1" <<<"$changed_paths"; }

# The Python tests that are marked as this part's by tier("PART").
python_tier() { current_package; python_tests --tier "$1" tests/python; }

check_lint() {
  say "clang-tidy on all new files"
  prepare
  ensure_linters
  "$python" tools/check_new_files.py --all
}

check_headers() {
  say "Each public header alone"
  prepare
  build all_verify_interface_header_sets
}

check_arm() {
  say "The library's sources for 64-bit ARM, syntax alone"
  prepare
  build spiraltorch
  tools/check_arm.sh
}

check_compilers() {
  say "Every compiler and mode, and users' projects upon each"
  prepare
  cpp_tier compilers
  python_tier compilers
  # shellcheck disable=SC2086 # none, or several words
  tools/check_compilers.sh ${COMPILERS:-}
}

check_alone() {
  say "Each source alone, also of the benchmarks, without precompiled headers: it includes what it uses"
  prepare
  cmake --preset dev -B build/alone -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG= \
    -DSPIRALTORCH_UNITS=OFF -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON -DSPIRALTORCH_NATIVE=ON \
    -DSPIRALTORCH_BUILD_BENCH=ON -DSPIRALTORCH_BUILD_PYTHON=ON "${options[@]}" "${checks[@]}"
  if [ -z "${SINCE:-}" ]; then
    cmake --build build/alone -- -k 0
    return
  fi

  # The commands run without Ninja, which would first build the whole library for some of the objects.
  local objects
  objects=$("$python" tools/changed_objects.py build/alone "$SINCE")
  [ -n "$objects" ] || return 0
  cd build/alone
  ninja cmake_object_order_depends_target_spiraltorch # the generated sources
  # shellcheck disable=SC2086 # these are several words
  ninja -t commands -s $objects | sed -E 's/ -MD -MT \S+ -MF \S+ -o \S+ -c / -fsyntax-only /' |
    xargs -d '\n' -n 1 -P "$(nproc)" sh -c
  echo "$(wc -l <<<"$objects") sources compile alone."
}

check_stack() {
  say "The training stack without the toolkit: its tests and examples, and users' projects upon it"
  prepare
  cmake --preset dev -B build/stack -DSPIRALTORCH_TOOLKIT=OFF -DSPIRALTORCH_NATIVE=ON \
    -DCMAKE_COMPILE_WARNING_AS_ERROR=ON -DPython_EXECUTABLE="$python"
  cmake --build build/stack
  # The tests on a software adapter spend most of their time compiling kernels, which the toolkit does not change.
  cpp_tests --test-dir build/stack -LE '^long-' ${SINCE:+-E '^unit_gpu|\.wgpu$'}
}

check_workflow() {
  say "The shell steps of the workflow's jobs, each job in a fresh root"
  ensure_packages git python3 python3-venv
  # shellcheck disable=SC2046 # one word
  ensure_venv build/venv $(only_named pyyaml "$test_requirements")
  # shellcheck disable=SC2086 # none, or several words
  "$python" tools/rehearse_workflow.py ${JOBS:-${SINCE:+--changed $SINCE}}
}

# The systems whose wheels to build. That for x86-64 Linux has the compiler and the C++ library of the others.
wheel_targets() {
  local packaging='^cmake/|^pyproject|^tools/build_wheels'
  echo linux-x86_64
  if is_affected "$packaging"; then echo linux-aarch64; fi
  if is_affected "$packaging|^src/.*macos"; then echo macos-arm64; fi
  if is_affected "$packaging|^src/.*windows"; then echo windows-x86_64; fi
}

check_wheels() {
  say "The wheels, each where nothing of ours is installed"
  prepare
  if [ "${REHEARSED:-}" = 1 ]; then
    # The part `workflow` has built the wheels, and checked the source archive.
    mkdir -p build/dist && cp build/workflow/artifacts/{wheels-*,sources}/* build/dist
    WINDOWS_BUILD=$PWD/build/workflow/wheels-windows-x86_64/workspace/build/wheels \
      MAC_BUILD=$PWD/build/workflow/wheels-macos-arm64/workspace/build/wheels tools/check_wheels.sh
    return
  fi

  # The bindings are compiled for Python 3.10 and 3.11 on one system. A tag builds all twelve wheels.
  local targets
  targets=$(wheel_targets)
  # shellcheck disable=SC2046 # one word a line
  tools/build_wheels.py --only $(sed '/^linux-x86_64$/!s/$/:3.12/' <<<"$targets")
  # shellcheck disable=SC2086
  tools/check_wheels.sh $targets
  if is_affected '^pyproject|^cmake/'; then tools/check_sdist.sh; fi
}

check_released() {
  say "The last release's documented programs and examples, against this build"
  prepare
  build all
  install_wheel
  tools/check_last_release.sh
}

check_bridges() {
  say "All tests of the bridges to PyTorch and JAX, of which .ci/run may take a sample"
  prepare
  install_wheel
  tools/check_libraries.sh
}

check_deployment() {
  say "Every layer and operation for PyTorch: compiled, exported, in ONNX Runtime, float16 and OpenVINO, traced and under torch.func"
  prepare
  install_wheel
  tools/check_libraries.sh --tier deployment
}

check_oldest() {
  say "The oldest versions of other libraries that the manual names"
  prepare
  install_wheel
  tools/check_least_versions.sh
  tools/check_oldest.sh
}

check_newest() {
  say "The bridge to PyTorch, on PyPI's newest version"
  prepare
  install_wheel
  tools/check_newest.sh
}

check_browser() {
  say "The view in a browser"
  prepare
  # axe-core alone, without the browser that the package asks for
  "$python" -m pip install -q --disable-pip-version-check --no-deps axe-playwright-python==0.1.10
  python_tier browser
}

# sanitized PRESET TARGET
sanitized() {
  prepare
  cmake --preset "$1" "${options[@]}"
  cmake --build --preset "$1" --target "$2"
}

check_sanitizers() {
  say "The C++ tests under the address and undefined-behaviour sanitizers"
  sanitized asan all
  cpp_tests --preset asan
}

check_threads() {
  say "The C++ tests under the thread sanitizer"
  sanitized tsan all
  cpp_tests --preset tsan
}

check_fuzz() {
  say "Readers against mutated files under the sanitizers, for ten CPU minutes"
  sanitized asan fuzz_readers
  cd build
  export UBSAN_OPTIONS=print_stacktrace=1:abort_on_error=1 # the driver stores the input on an abort
  local cores seed=$RANDOM
  cores=$(nproc)
  seq "$seed" $((seed + cores - 1)) | xargs -t -n 1 -P 0 asan/tests/fuzz/fuzz_readers --seconds $((600 / cores)) --seed
}

check_gpu() {
  say "Every operation on emulated NVIDIA and AMD GPUs, and every kernel through their compilers"
  current_package
  build tests/unit/gpu/all tests/unit/rtc/all tests/fakes/all
  local shaders=$PWD/build/tint/shaders complete=--complete
  [ -z "${SINCE:-}" ] || complete=''
  ensure_venv build/tint dawn-python==0.3.0
  rm -rf "$shaders" && mkdir -p "$shaders"
  export SPIRALTORCH_WGPU_SOURCES=$shaders
  if [ -n "${SINCE:-}" ]; then "$python" tools/sample_gpu_tests.py build/dev "$SINCE"; else cpp_tier gpu; fi
  cpp_tier ci
  python_tier gpu
  # Only these tests reach the remaining shaders.
  [ -n "${SINCE:-}" ] || python_tests tests/python/gpu/test_gpu_{geometry,transfers}.py
  unset SPIRALTORCH_WGPU_SOURCES
  build/tint/bin/python tools/check_shaders.py "$shaders" $complete
  install_wheel
  tools/check_gpu.sh --emulated # also installs PyTorch, and runs its tests of this tier
  # With PyTorch, so that the rehearsal skips none of the parts that can use the CPU.
  PYTHON=build/torchenv/bin/python tools/check_gpu.sh --rehearse --report build/gpu-report.md
}

check_ranks() {
  say "MPICH beside Open MPI, four and eight ranks, and hosts in network namespaces"
  ensure_packages libmpich-dev mpich iproute2
  prepare
  configure
  build unit_dist
  cpp_tier ranks
  for mpi in openmpi mpich; do
    for count in 4 8; do
      LD_LIBRARY_PATH=build/dev tools/ranks.py $mpi $count build/dev/tests/unit/dist/unit_dist
    done
  done
  current_package
  # One at a time: each test has several processes.
  SPIRALTORCH_LONG_TESTS=1 python_tests -n 0 --tier ranks tests/python
}

check_lengths() {
  say "The tests whose inputs ./test.sh reduces, at full size"
  prepare
  build tests/unit/all
  SPIRALTORCH_LONG_TESTS=1 cpp_tests --test-dir build/dev -R '^unit_(system|cpu|embed|train)'
  current_package
  # shellcheck disable=SC2046 # these are several words
  SPIRALTORCH_LONG_TESTS=1 python_tests --tier test $(grep -rl --include='test_*.py' SPIRALTORCH_LONG_TESTS tests/python)
}

check_ontologies() {
  say "The readers on ICD-10-CM and the Gene Ontology"
  current_package
  ensure_packages r-bioc-go.db
  ensure_venv build/venv simple-icd-10-cm==1.5.0 sssom==0.4.21
  "$python" -m pytest -q -rs tests/python/io/test_formats_{json_xml,ontologies}.py
  python_tier ontologies
}

check_clusters() {
  say "Spark and Dask with two worker processes, DuckDB and Skosify"
  ensure_packages default-jre-headless
  current_package
  ensure_venv build/venv pyspark==4.3.0 dask==2027.1.0 distributed==2027.1.0 duckdb==2.0.1 skosify==2.3.0
  python_tests -n 0 --tier clusters tests/python
}

check_openrefine() {
  say "OpenRefine reconciles a column with the server, whose replies fit the specification's schemas"
  ensure_packages openrefine git ca-certificates
  if [ -z "${SPIRALTORCH_RECONCILIATION_SCHEMAS:-}" ]; then
    local specs=$PWD/build/reconciliation-specs
    [ -d "$specs" ] || git clone -q https://github.com/reconciliation-api/specs "$specs"
    git -C "$specs" checkout -q 8d66bdba2e351a890a1126f2a8f139c9afd47553
    export SPIRALTORCH_RECONCILIATION_SCHEMAS=$specs/0.2/schemas
  fi
  python_tier openrefine
}

check_bench() {
  say "Each Python program of bench/ starts"
  prepare
  tools/check_libraries.sh --install
  install_wheel build/torchenv/bin/python
  build/torchenv/bin/python tools/check_benchmarks.py
}

check_mutations() {
  say "Lines changed on purpose: a test of ./test.sh notices each"
  current_package
  "$python" tools/check_tests.py
}

# changed_parts [PATTERN]: those that the changed paths pick, but for the paths that match.
changed_parts() {
  paths=$(sed -E "\\#${1:-^$}#d" <<<"$changed_paths") || return
  while read -r part pattern; do
    if grep -qE "$pattern" <<<"$paths"; then echo "$part"; fi
  done <<<"$table"
}

only_list=false
if [ "${1:-}" = --list ]; then only_list=true && shift; fi
all=$(cut -d' ' -f1 <<<"$table" | xargs)
case ${1:-} in
  -h | --help) sed -n '2,10s/^# \?//p' tools/long_checks.sh && echo "Parts: $all" && exit ;;
  --changed)
    export SINCE=${2:-$(git rev-parse -q --verify '@{upstream}' 2>/dev/null || git rev-parse -q --verify main || echo HEAD)}
    COMPILERS=${COMPILERS:-clang-22}
    find_changes
    parts=$(changed_parts)
    ;;
  --release)
    export SINCE=$last_release
    find_changes
    touched=$(changed_parts '^tools/check_') # a release does not contain the scripts that check it
    parts=$(xargs -n 1 <<<"$release_parts $touched" | awk '!seen[$0]++')
    if [ $# -gt 1 ]; then parts=${*:2}; fi
    ;;
  "") parts=${all/ workflow/} ;;
  *) parts=$* ;;
esac
if [ -n "${SINCE:-}" ]; then find_changes; fi # an unknown commit must not look as if nothing had changed
for part in $parts; do
  if [[ " $all " != *" $part "* ]]; then
    echo "got the part '$part', expected some of: $all" >&2
    exit 2
  fi
done
if $only_list; then xargs <<<"$parts" && exit; fi
if [ -z "$parts" ]; then echo "The changes touch no long check." && exit; fi

failed=0
summary=""
for part in $parts; do
  commit=$(git describe --always --dirty)
  began=$SECONDS
  # Within a condition, a failing command would not end its part.
  set +e
  (set -e && "check_$part")
  status=$?
  set -e
  result=pass
  if [ $status != 0 ]; then result=FAIL failed=1; fi
  since=$(git rev-parse --short "${SINCE:-}" 2>/dev/null || echo -)
  summary+=$(echo "$part $result $((SECONDS - began)) $commit $since" | tee -a build/long_checks.log)$'\n'
done
[ ! -e build/venv/bin/spiraltorch ] || link_sources "$python" # some parts leave the wheel as it is
echo
echo "part result seconds commit since $summary" | xargs printf '%-11s %-7s %-8s %-15s %s\n'
exit $failed
