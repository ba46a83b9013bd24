#!/usr/bin/env bash
# The oldest versions of PyTorch that the manual names, each in an environment of its own below build/oldest.
# Needs micromamba and the wheel of test.sh. Arguments go to pytest.
# With SINCE=BASE, the tests of `deployment` are sampled (tools/sampling.py).
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

workers=$(nproc) # first, because nproc follows OMP_NUM_THREADS
export OMP_NUM_THREADS=1 PIP_ROOT_USER_ACTION=ignore # the environments are ours alone
pytest_arguments=("$@")
failed=0

# with_pytorch VERSION REQUIREMENT...: sets $python to an environment with this PyTorch, these packages and our wheel.
with_pytorch() {
  local environment=build/oldest/torch-$1
  python=$environment/bin/python
  say "PyTorch $1"
  ensure_pytorch "$environment" "$1"
  ensure_venv "$environment" pytest==9.2.0 pytest-xdist==3.9.0 safetensors==0.8.0 "${@:2}"
  "$python" -m pip install -q --disable-pip-version-check --force-reinstall --no-deps build/dist/*-linux_*.whl
}

# run_tests ARGUMENT...: with $python. Old libraries warn of their own future.
run_tests() {
  "$python" -m pytest -q -rsf -n "$workers" --dist loadgroup -W ignore::FutureWarning "$@" "${pytest_arguments[@]}" || failed=1
}

# The layers, traces and torch.func. The tests that compile or export skip themselves.
with_pytorch 2.4.0
run_tests tests/python/bridges/test_torch*.py

# Compilation and export: every row of the table, with a fixed curvature.
with_pytorch 2.9.1 onnx==1.24.0 onnxscript==0.7.2 onnxruntime==1.32.0
run_tests tests/python/bridges/test_torch_{deployment,precision}.py -k "not learnable"

exit $failed
