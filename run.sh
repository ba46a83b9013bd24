#!/usr/bin/env bash
# Sets everything up, then shows the product: a training session, WordNet's mammals in the Poincaré ball, and
# how to embed a hierarchy of one's own.
set -euo pipefail
cd "$(dirname "$0")"
# shellcheck source=tools/dev_build.sh
. tools/dev_build.sh

if [ $# -gt 0 ]; then
  sed -n '2,3s/^# //p' run.sh
  [[ $1 =~ ^(-h|--help)$ ]] || { echo "It takes no arguments." >&2 && exit 2; }
  exit
fi

announce "$build_packages" "$build_requirements"
echo "Then it builds SpiralTorch and installs it into .venv. docs/install.md says how long that takes."
prepare_with "$build_packages" "$build_requirements"

say "Building the Python package in build/dev, which ./test.sh uses too"
build python_package

say "Installing it into .venv"
[ -x .venv/bin/python ] || python3 -m venv .venv
install_wheel .venv/bin/python

say "Averaging two distributions, and fitting a line to data with outliers (examples/hello_session.py)"
.venv/bin/python examples/hello_session.py

say "Embedding WordNet's mammals (1,182 nodes, 6,542 pairs) in 5 dimensions, exactly"
mkdir -p build
.venv/bin/spiraltorch embed data/wordnet_mammals.tsv --dim 5 --seed 0 \
  --out build/mammals.safetensors --eval

say "The four ancestors of dog.n.01, from the hierarchy"
.venv/bin/spiraltorch ancestors data/wordnet_mammals.tsv dog.n.01 --quiet

say "They are also its four nearest neighbours in the embedding"
.venv/bin/spiraltorch nearest build/mammals.safetensors dog.n.01 -k 4

say "The disk, to open in a browser"
.venv/bin/spiraltorch view build/mammals.safetensors --title "WordNet's mammals" --out build/mammals.html

say "Your own table, with a column of names or ids and one of their parents, becomes such a page by"
echo "  $PWD/.venv/bin/spiraltorch view taxonomy.csv"
echo "and coordinates to compute with by"
echo "  $PWD/.venv/bin/spiraltorch embed taxonomy.csv --out taxonomy.safetensors"
echo "To use the package in this shell: . .venv/bin/activate"
