#!/usr/bin/env bash
# The tests of spiraltorch.torch, those of the check `deployment` too, on PyPI's newest PyTorch in build/newest.
# Needs the wheel of test.sh, and 7 GB for PyTorch's libraries for CUDA. Arguments go to pytest.
# With SINCE=BASE, the tests of `deployment` are sampled (tools/sampling.py).
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

environment=build/newest
python=$environment/bin/python
[ -x $python ] || build/venv/bin/python -m venv $environment
ensure_venv $environment geoopt==0.5.1 jax==0.10.2 pytest==9.2.0 pytest-xdist==3.9.0 scikit-learn==1.9.1 safetensors==0.8.0

# The exporters and the libraries of models follow PyTorch. OpenVINO's other dependency would send usage statistics.
install() { "$python" -m pip install -q --disable-pip-version-check "$@"; }
install --upgrade torch transformers accelerate peft onnx onnxscript onnxruntime
install --no-deps openvino==2026.5.1
install --force-reinstall --no-deps build/dist/*-linux_*.whl
say "PyTorch $("$python" -c 'import torch; print(torch.__version__)')"

workers=$(nproc) # first, because nproc follows OMP_NUM_THREADS
run_tests() { OMP_NUM_THREADS=1 "$python" -m pytest -q -rsf -n "$workers" --dist loadgroup "$@"; }
failed=0
run_tests --tier test tests/python/bridges/test_torch*.py "$@" || failed=1
run_tests --tier deployment tests/python/bridges/test_torch*.py "$@" || failed=1
exit $failed
