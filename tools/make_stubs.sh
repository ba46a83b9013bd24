#!/bin/sh
# Regenerates the stub of the installed extension module: tools/make_stubs.sh [PYTHON [OUTPUT]]
set -eu
cd "$(dirname "$0")/.."
python=${1:-build/venv/bin/python}

# One pattern applies to the layers that inherit Module.forward, so that no list needs maintenance.
layers=$("$python" -c '
from spiraltorch import _core
kinds = (kind for kind in vars(_core).values() if isinstance(kind, type))
layers = (kind for kind in kinds if issubclass(kind, _core.Module))
print(*(kind.__name__ for kind in layers if "forward" not in vars(kind)), sep="|")')
# Another one leaves out the names that only give advice.
missing=$("$python" -c '
from spiraltorch._advice import ADVICE
tables = ((kind.__name__, " ".join(names)) for kind, names in ADVICE.items() if isinstance(kind, type))
print(*(f"{kind}.({names})".replace(" ", "|") for kind, names in tables), sep="|")')
patterns=$(mktemp)
trap 'rm -f "$patterns"' EXIT
sed "s/@LAYERS@/$layers/; s/@MISSING@/$missing/" python/stubs.txt >"$patterns"

"$python" tools/write_stub.py -m spiraltorch._core -P -p "$patterns" \
  -o "${2:-python/spiraltorch/_core.pyi}"
