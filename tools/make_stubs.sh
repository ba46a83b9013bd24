#!/bin/sh
# Regenerates the stub of the installed extension module: tools/make_stubs.sh [PYTHON]
set -eu
cd "$(dirname "$0")/.."
exec "${1:-build/venv/bin/python}" -m nanobind.stubgen -m spiraltorch._core -P -p python/stubs.txt \
  -o python/spiraltorch/_core.pyi
