#!/usr/bin/env bash
# Sets everything up, then shows the product: a training session, WordNet's mammals in the Poincaré ball, and
# how to embed a hierarchy of one's own.
set -euo pipefail
cd "$(dirname "$0")"
# shellcheck source=tools/setup.sh
. tools/setup.sh

echo "This installs Debian packages where they are missing ($build_packages)"
echo "and builds SpiralTorch for this machine into .venv beside this file: 4 to 10 minutes on two cores."
ensure_packages $build_packages
[ -x .venv/bin/python ] || python3 -m venv .venv
say "Building and installing the Python package into .venv"
.venv/bin/python -m pip install --disable-pip-version-check \
  --config-settings=cmake.define.SPIRALTORCH_NATIVE=ON .

say "A barycenter and a robust fit with SpiralSession (examples/hello_session.py)"
.venv/bin/python examples/hello_session.py

say "Embedding WordNet's mammals (1,182 nodes, 6,542 pairs) in 5 dimensions, exactly"
mkdir -p build
.venv/bin/spiraltorch embed data/wordnet_mammals.tsv --dim 5 --seed 0 \
  --out build/mammals.safetensors --eval

say "Nearest neighbours of dog.n.01"
.venv/bin/spiraltorch nearest build/mammals.safetensors dog.n.01 -k 10

say "The disk, to open in a browser"
.venv/bin/spiraltorch view build/mammals.safetensors --title "WordNet's mammals" --out build/mammals.html

say "Your own table, with a column of names or ids and one of their parents, becomes such a page by"
echo "  $PWD/.venv/bin/spiraltorch view taxonomy.csv"
echo "and coordinates to compute with by"
echo "  $PWD/.venv/bin/spiraltorch embed taxonomy.csv --out taxonomy.safetensors"
echo "To use the package in this shell: . .venv/bin/activate"
