#!/usr/bin/env bash
# The bridges to PyTorch and JAX, beside geoopt and transformers, and ranks that torchrun starts. Needs micromamba and the wheel
# of test.sh. With --install, it only installs these packages. With --tier PART, it runs only the tests for PyTorch
# that are marked as that long check's. With --sample BASE, it runs a sample of the large tables, no benchmark, and none
# of the tests whose names tell of compilation, deployment or an emulated GPU, which take half of the time.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

environment=build/torchenv
python=$environment/bin/python
ensure_pytorch "$environment" 2.13.0 numpy=2.4.6 scipy=1.17.1
export PIP_ROOT_USER_ACTION=ignore # the environment is ours alone
ensure_venv "$environment" geoopt==0.5.1 jax==0.10.2 pandas==3.1.2 pytest==9.2.0 pytest-xdist==3.9.0 scikit-learn==1.9.1 \
  safetensors==0.8.0 transformers==5.27.1 accelerate==1.16.0 peft==0.22.0 onnx==1.24.0 onnxscript==0.7.2 onnxruntime==1.32.0
[ "${1:-}" != --install ] || exit 0

"$python" -m pip install -q --disable-pip-version-check --force-reinstall --no-deps build/dist/*-linux_*.whl
link_sources "$python"
run_tests() { OMP_NUM_THREADS=1 "$python" -m pytest -q -rsf -n "$(nproc)" --dist loadgroup "$@"; }
if [ "${1:-}" = --tier ]; then
  # Without its dependencies: NumPy is there, and the other one would send usage statistics.
  [ "$2" != deployment ] || "$python" -m pip install -q --disable-pip-version-check --no-deps openvino==2026.5.1
  run_tests --tier "$2" tests/python/bridges/test_torch*.py
  exit
fi

sample=()
[ "${1:-}" != --sample ] || sample=("--sample-bridges=$2" -k "not (compil or inductor or deployment or emulated)")
run_tests --tier test "${sample[@]}" --junit-xml=build/dev/bridges.xml tests/python/{bridges/test_{torch*,jax},docs/test_docstrings,test_exchange}.py \
  tests/python/tensor/test_{everyday_gradients,foreign_arrays}.py \
  tests/python/dist/test_dist.py::test_torchrun_starts_ranks_of_gpus
"$python" -m pytest -q tests/python/test_snippets.py -k "a_page and (README.md or gpu.md or integrations.md or pytorch)"
[ "${1:-}" != --sample ] || exit 0
"$python" bench/pytorch/bench_torch_nn.py --rehearse --radii 3 >/dev/null
"$python" bench/pytorch/bench_torch_price.py --rounds 1 --only "head, small" "narrow network" >/dev/null
"$python" bench/pytorch/bench_torch_inference.py --rounds 1 >/dev/null
