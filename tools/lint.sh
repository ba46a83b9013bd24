#!/usr/bin/env bash
# Checks layers, formatting, lint and spelling, without a build. With --fix, it formats the files first.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/dev_build.sh
. tools/dev_build.sh
ensure_linters

clang_format() { git ls-files '*.cpp' '*.hpp' | xargs -n 8 -P "$(nproc)" clang-format-22 "$@"; }

if [ "${1:-}" = --fix ]; then
  clang_format -i
  build/venv/bin/ruff check --fix-only -q .
  build/venv/bin/ruff format -q .
else
  clang_format --dry-run -Werror
  build/venv/bin/ruff format --check .
fi
python3 tools/check_tree.py
build/venv/bin/ruff check .
codespell
