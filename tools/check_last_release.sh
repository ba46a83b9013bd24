#!/usr/bin/env bash
# Runs the last release's documented programs and examples against this build. Each one that fails or prints other
# numbers must be listed in tools/released_programs.py, with its line of "Upgrading".
# Then it compares time, memory and scores with the release, and writes build/last_release.md.
# Last, it lists in build/last_release_readings.md the generated tables that the release reads differently.
# Needs the history, and the build and wheel of ./test.sh. Arguments go to pytest.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/dev_build.sh
. tools/dev_build.sh

release=$last_release
here=$PWD
old=$here/build/last_release
failed=0
export PIP_ROOT_USER_ACTION=ignore # the environments are ours alone

say "The release $release, with this build's headers and library"
tools/check_libraries.sh --install
# shellcheck disable=SC2046 # one word
ensure_venv build/torchenv $(only_named openpyxl "$test_requirements") # bench_read.py writes a workbook
build/torchenv/bin/python -m pip install -q --disable-pip-version-check --force-reinstall --no-deps build/dist/*-linux_*.whl
rm -rf "$old"
git clone -q --shared --no-checkout . "$old"
cd "$old"
git checkout -q --detach $release
rm -r include && ln -s "$here/include" include
mkdir build && ln -s "$here/build/dev" build/dev

cmake --install build/dev --prefix build/prefix >build/log
cmake -S examples/cpp -B build/examples -G Ninja -DCMAKE_PREFIX_PATH="$old/build/prefix" >build/log
workers=$(nproc) # first, because nproc follows OMP_NUM_THREADS

# run_programs PYTHON ARGUMENT...: runs programs by the release's own tests of its manual, which check what they print.
run_programs() {
  "$1" -m pytest -q -rfEx -n "$workers" --dist loadgroup -p released_programs --tier test "${@:2}" || failed=1
}
mkdir build/plugin && cp "$here/tools/released_programs.py" build/plugin
cp "$here/tools/released_cpp_programs.py" tests/python/test_cpp_programs.py
export PYTHONPATH=$old/build/plugin SPIRALTORCH_CHANGELOG=$here/CHANGELOG.md

say "Its pages and examples, in Python, in C++ and on the command line"
SPIRALTORCH_TEST_WGPU=1 run_programs "$python" --deselect tests/python/test_snippets.py::test_the_programs_in_cpp \
  tests/python/{test_{snippets,examples,cpp_programs},docs/test_{notebook,recipes},nn/test_*_examples}.py "$@"

say "Its pages for PyTorch and JAX"
export OMP_NUM_THREADS=1
run_programs "$here/build/torchenv/bin/python" tests/python/test_snippets.py \
  -k "a_page and (README.md or gpu.md or integrations.md or pytorch)"

# The release's wheel is built once, as this one is. LAST_RELEASE_WHEEL may name such a wheel.
say "Time, memory and scores beside the release"
cd "$here"
unset PYTHONPATH
wheels=build/last_release_wheels/$release
if [ -z "${LAST_RELEASE_WHEEL:-}" ] && ! compgen -G "$wheels/*.whl" >/dev/null; then
  rm -rf $wheels && mkdir -p $wheels/source && git archive $release | tar -x -C $wheels/source
  "$python" -m pip wheel -q --disable-pip-version-check --no-deps --no-build-isolation -w $wheels \
    --config-settings=wheel.py-api= --config-settings=cmake.define.SPIRALTORCH_SERVER=OFF "./$wheels/source"
fi
# shellcheck disable=SC2086 # a pattern
build/torchenv/bin/python tools/compare_releases.py ${LAST_RELEASE_WHEEL:-$wheels/*.whl} build/dist/*-linux_*.whl \
  --programs "$old" --report build/last_release.md || failed=1

say "Generated tables, as the release reads them and as this build does"
# shellcheck disable=SC2086 # a pattern
"$python" tools/compare_readings.py ${LAST_RELEASE_WHEEL:-$wheels/*.whl} build/dist/*-linux_*.whl \
  --report build/last_release_readings.md || failed=1
exit $failed
