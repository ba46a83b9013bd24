#!/usr/bin/env bash
# Runs the tests of the optional libraries with exactly the least versions that docs/install.md states.
# Needs the wheel of test.sh, built for Python 3.10 to 3.12: these versions have no wheels for later ones.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

least="numpy==1.26.0 pandas==2.2.0 polars==1.4.1 pyarrow==16.0.0 scikit-learn==1.6.0 jax==0.4.35"
for requirement in $least; do
  name=${requirement%==*} version=${requirement#*==}
  grep -qiF "$name ${version%.0}" docs/install.md || { echo "docs/install.md does not state $requirement" && exit 1; }
done

environment=build/leastenv
python=$environment/bin/python
[ -x "$python" ] || build/venv/bin/python -m venv "$environment"
# pytest 9 refuses the way that scikit-learn 1.6 lists its checks.
# shellcheck disable=SC2086 # these are several words
ensure_venv "$environment" $least jaxlib==0.4.35 scipy==1.13.1 pytest==8.4.2 pytest-xdist==3.8.0 networkx==3.6.1 \
  openpyxl==3.1.5 safetensors==0.8.0 pyyaml==6.0.5 rdflib==7.6.0 hiclass==5.0.8 huggingface_hub==2.10.0
"$python" -m pip install -q --disable-pip-version-check --force-reinstall --no-deps build/dist/*-linux_*.whl

# Some tests use the DLPack arguments of NumPy 2.1, and scikit-learn 1.6.0's check of positive inputs fails in its own code.
# pandas 2 has None for a missing text of Arrow, where its CSV reader has NaN.
OMP_NUM_THREADS=1 "$python" -m pytest -q -rs -n "${JOBS:-$(nproc)}" --dist loadgroup --tier=test "$@" \
  -k "not (test_tracked_tensors_export_read_only or test_dlpack_keywords or check_positive_only_tag_during_fit)" \
  -W "ignore:Mismatched null-like values:FutureWarning" \
  tests/python/test_{dataset_arrow,dataset_files,exchange,hierarchy_arrow}.py \
  tests/python/bridges/test_{encoder_rules,jax,sklearn*}.py \
  tests/python/classify/test_{classifier,classifier_multilabel,classifier_rules,result_tables}.py \
  tests/python/data/test_{arrow_columns,cells,dataset_changes,table_cells,tables}.py \
  tests/python/hierarchy/test_hierarchy_{frames,objects}.py tests/python/io/test_formats_parquet.py \
  tests/python/tensor/test_{array_arguments,foreign_arrays}.py tests/python/train/test_fit_metrics.py
