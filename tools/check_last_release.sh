#!/usr/bin/env bash
# Runs the last release's own Python tests and examples against this build. Its tests run its manual's programs and
# its Python examples. tools/last_release_failures.py lists the expected failures; any other is a break.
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
unset SINCE                        # the release's tests of its own scripts would take it as their base

say "The release $release, with this build's headers and library"
tools/check_libraries.sh --install
build/torchenv/bin/python -m pip install -q --disable-pip-version-check --force-reinstall --no-deps build/dist/*-linux_*.whl
rm -rf "$old"
git clone -q --shared --no-checkout . "$old"
cd "$old"
git checkout -q --detach $release
rm -r include && ln -s "$here/include" include
mkdir build && ln -s "$here/build/dev" build/dev

say "Its C++ examples, as a project upon the installed library"
cmake --install build/dev --prefix build/prefix >build/log
cmake -S examples/cpp -B build/examples -G Ninja -DCMAKE_PREFIX_PATH="$old/build/prefix" >build/log
cmake --build build/examples
for source in $(grep -l '^// Expected output' examples/cpp/*.cpp); do
  program=$old/build/examples/$(basename "$source" .cpp)
  [[ $program != *plugin_host ]] || program+=";$old/build/examples/plugin.so"
  [[ $program != */generate ]] || program+=";tests/compat/0.8.0/files/layers-counter.safetensors;4;6;7"
  cmake "-DPROGRAM=$program" "-DSOURCE=$source" -P tests/programs/compare.cmake || failed=1
done
build/examples/table examples/pets.csv kind >build/log || failed=1

workers=$(nproc) # first, because nproc follows OMP_NUM_THREADS

# old_tests PYTHON ARGUMENT...
old_tests() {
  "$1" -m pytest -q -rfEx -n "$workers" --dist loadgroup -p last_release_failures "${@:2}" || failed=1
}
mkdir build/plugin && cp "$here/tools/last_release_failures.py" build/plugin
export PYTHONPATH=$old/build/plugin
export SPIRALTORCH_TEST_FAKES=$here/build/dev/tests/fakes # the release's emulator may lack what new kernels use

say "Its tests of ./test.sh, but for those that build its own sources"
SPIRALTORCH_TEST_WGPU=1 old_tests "$python" --tier test tests/python --ignore tests/python/package/test_headers.py "$@"

say "Its tests of the bridges to PyTorch and JAX"
export OMP_NUM_THREADS=1
old_tests "$here/build/torchenv/bin/python" \
  tests/python/{bridges/test_{torch*,jax},docs/test_docstrings,test_exchange}.py \
  tests/python/tensor/test_{everyday_gradients,foreign_arrays}.py --tier test "$@"
old_tests "$here/build/torchenv/bin/python" tests/python/test_snippets.py \
  -k "a_page and (gpu.md or integrations.md or pytorch.md)"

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
