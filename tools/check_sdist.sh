#!/usr/bin/env bash
# Builds the source archive into build/dist, checks its metadata, and installs it as a user would: pip compiles a wheel
# from it, which must run the programs of examples/session. SPIRALTORCH_MIRROR is as for tools/build_wheels.py.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

ensure_venv build/sdist build==1.6.1 twine==7.0.0
python=$PWD/build/sdist/bin/python
rm -f build/dist/*.tar.gz
"$python" -m build --sdist --outdir build/dist
"$python" -m twine check --strict build/dist/*.tar.gz

say "A wheel from the source archive"
"$python" -m pip install -q --disable-pip-version-check --force-reinstall --no-cache-dir \
  ${SPIRALTORCH_MIRROR:+"--config-settings=cmake.define.SPIRALTORCH_MIRROR=$SPIRALTORCH_MIRROR"} build/dist/*.tar.gz
for program in examples/session/*.py; do "$python" "$program"; done
