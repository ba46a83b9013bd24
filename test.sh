#!/usr/bin/env bash
# ./test.sh          builds the library and the wheel in build/dev, as ./run.sh does, and runs the C++ tests,
#                    the Python tests, the documented programs and the compatibility checks.
# ./test.sh AREA...  installs, builds and tests only what these areas need; ./test.sh --help lists them.
# CONTRIBUTING.md lists the other checks of .ci/run, and MAINTAINING.md those of tools/long_checks.sh.
set -euo pipefail
cd "$(dirname "$0")"
# shellcheck source=tools/dev_build.sh
. tools/dev_build.sh

if [[ ${1:-} =~ ^(-h|--help)$ ]]; then
  sed -n '2,5s/^# //p' test.sh
  echo "Areas: $(python3 tools/areas.py)"
  exit
fi

if [ $# -gt 0 ]; then
  ensure_packages python3
  folders=$(python3 tools/areas.py folders "$@")
  files=$(python3 tools/areas.py files "$@")
  prepare_areas "$@"
  # shellcheck disable=SC2046,SC2086 # these are several words
  build python_package $(for folder in $folders; do echo "$folder/all"; done)
  update_package
  for folder in $folders; do
    if [[ $folder = tests/* ]]; then cpp_tests --test-dir "build/dev/$folder" -LE '^long-'; fi
  done
  if [[ " $* " = *" gpu "* ]]; then cpp_tier ci; fi

  # An area that is about an optional part fails without it, where the whole run skips its tests.
  if [[ " $* " =~ \ (serve|semantic)\  ]]; then export SPIRALTORCH_TEST_ALL=1; fi
  # shellcheck disable=SC2086
  python_tests --tier test $files
  if [[ " $* " = *" bridges "* ]]; then
    install_wheel && link_sources "$python"
    tools/check_libraries.sh
  fi
  exit
fi

announce "$build_packages $test_packages" "$build_requirements $test_requirements"
echo "Then it builds and tests. docs/install.md says how long that takes."
prepare

say "One release build for the tests and the wheel"
build all

say "The wheel of that build, installed into build/venv"
install_wheel
trap 'link_sources "$python"' EXIT # these tests see the wheel as it is, and later ones see edits
echo "Instruction sets up to that of this machine are tested:"
build/venv/bin/spiraltorch devices

say "C++ tests"
cpp_tests --test-dir build/dev -LE '^long-' --output-junit ctest.xml

say "Python tests, documented programs, compatibility with the releases"
python_tests --tier test --junit-xml=build/dev/pytest.xml tests/python
