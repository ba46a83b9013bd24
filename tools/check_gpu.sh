#!/usr/bin/env bash
# Checks the GPU back ends.
#   tools/check_gpu.sh [OPTION...]  tests and benchmarks on this machine's GPUs, as one report; --help lists the options
#   tools/check_gpu.sh --rehearse   the same on the emulated GPUs of ./test.sh's build
#   tools/check_gpu.sh --emulated   every operation on an emulated AMD GPU, and every kernel through hipRTC and NVRTC.
#     Needs the build and the wheel of ./test.sh; installs two HIP runtimes, PyTorch (by micromamba) and NVRTC 11, 12 and 13
set -euo pipefail
[ "${1:-}" = --emulated ] || exec "${PYTHON:-python3}" "$(dirname "$0")/gpu_report.py" "$@"

cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh
ensure_packages libamdhip64-5 libhiprtc-builtins5
ensure_venv build/cuda13 nvidia-cuda-nvrtc==13.5.79
ensure_venv build/cuda12 nvidia-cuda-nvrtc-cu12==12.9.86
[ -e build/rocm/lib/libhiprtc.so.6 ] || micromamba create -y -q -p "$PWD/build/rocm" -c conda-forge hip-runtime-amd=6.3.3
ensure_venv build/cuda11 nvidia-cuda-nvrtc-cu11==11.7.99

# Where tools/long_checks.sh checks only a change or a release, every operation runs with few sizes, and the compilers get a sample.
if [ -z "${SINCE:-}" ]; then export SPIRALTORCH_LONG_TESTS=1; fi
texts=$PWD/build/cuda13/texts
fake=$PWD/build/dev/tests/fakes/libfake_hip.so
rm -rf "$texts" && mkdir -p "$texts"
FAKE_GPU_TEXTS=$texts SPIRALTORCH_CACHE_DIR= SPIRALTORCH_TEST_CARD=hip SPIRALTORCH_TEST_WGPU=1 \
  SPIRALTORCH_LIB_AMDHIP64=$fake SPIRALTORCH_LIB_HIPRTC=$fake SPIRALTORCH_LIB_ROCBLAS=$fake \
  build/dev/tests/unit/gpu/unit_gpu
FAKE_GPU_TEXTS=$texts FAKE_GPU_VENDOR=hip build/dev/tests/unit/rtc/unit_rtc -ns -tc='*of another library'

# The layers for PyTorch have one source for both vendors. Other kernels of these tests may suit only one.
of_layers=$PWD/build/cuda13/texts_of_layers
rm -rf "$of_layers" && mkdir -p "$of_layers"
FAKE_GPU_TEXTS=$of_layers tools/check_libraries.sh --tier gpu
cp "$of_layers"/torch_*.cu "$texts"

nvrtc_of() { find "$1" -name 'libnvrtc.so.*' | head -n 1; }
check=(build/cuda13/bin/python tools/check_kernels.py "$texts")
"${check[@]}" --hiprtc build/rocm/lib/libhiprtc.so.6 --nvrtc "$(nvrtc_of build/cuda13)" ${SINCE:+--since "$SINCE"}
"${check[@]}" --hiprtc libamdhip64.so.5 --nvrtc "$(nvrtc_of build/cuda12)" ${SINCE:+--every 15}
"${check[@]}" --nvrtc "$(nvrtc_of build/cuda11)" --every 15  # the oldest that serves

# Kernels that use warps run on NVIDIA GPUs alone, from sm_80 on.
fake=$PWD/build/dev/tests/fakes/libfake_cuda.so
rm -rf "$texts" && mkdir -p "$texts"
FAKE_GPU_TEXTS=$texts SPIRALTORCH_CACHE_DIR= FAKE_GPU_UNITS=5 SPIRALTORCH_LIB_CUDA=$fake \
  SPIRALTORCH_LIB_NVRTC=$fake build/dev/tests/unit/rtc/unit_dense -tc='*layers in*'
FAKE_GPU_TEXTS=$texts SPIRALTORCH_CACHE_DIR= SPIRALTORCH_TEST_CARD=cuda SPIRALTORCH_TEST_WGPU=1 \
  SPIRALTORCH_LIB_CUDA=$fake SPIRALTORCH_LIB_NVRTC=$fake FAKE_GPU_SHARED=232448 \
  build/dev/tests/unit/gpu/unit_gpu -tc='*rank: native*,ball: tiles in*,ball: *by the formula'
for compilers in build/cuda13 build/cuda12 build/cuda11; do
  "${check[@]}" --nvrtc "$(nvrtc_of $compilers)" --oldest 80 ${SINCE:+--since "$SINCE"}
done
