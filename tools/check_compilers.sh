#!/usr/bin/env bash
# Whether the library builds with the two other compilers that we promise, installs and serves a stranger's
# project by add_subdirectory, FetchContent, find_package and pkg-config. test.sh has GCC 16.
#
# tools/check_compilers.sh [COMPILER...]: names of tools/compiler.sh, by default both. Needs micromamba.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

# compiler, whether the library is shared, build type
table="gcc-13   OFF Release
clang-22 ON  Debug"
webgpu=$(echo "$PWD"/build/venv/lib/python3*/site-packages/wgpu/resources)
httplib=$(sed -n 's/^SPIRALTORCH_HTTPLIB_INCLUDE:PATH=//p' build/dev/CMakeCache.txt)

# build NAME SHARED TYPE
build() {
  local compiler folder=$PWD/build/compilers/$1
  compiler=$(tools/compiler.sh "$1")
  mkdir -p "$folder"
  cmake -S tests/consumer/subproject -B "$folder" -G Ninja -DSPIRALTORCH="$PWD" \
    -DCMAKE_CXX_COMPILER="$compiler" -DBUILD_SHARED_LIBS="$2" -DCMAKE_BUILD_TYPE="$3" \
    -DCMAKE_CXX_FLAGS="-Wall -Wextra" -DCMAKE_COMPILE_WARNING_AS_ERROR=ON \
    -DCMAKE_CXX_FLAGS_DEBUG= -DSPIRALTORCH_NATIVE=ON -DSPIRALTORCH_INSTALL=ON \
    "-DSPIRALTORCH_WEBGPU_INCLUDE=$webgpu" "-DSPIRALTORCH_HTTPLIB_INCLUDE=$httplib" -DSPIRALTORCH_SERVER=ON \
    >"$folder/log" || { cat "$folder/log" && return 1; }
  ninja -C "$folder"
  "$folder/app"

  cmake -DFETCH=ON "$folder" >"$folder/log" || { cat "$folder/log" && return 1; }
  ninja -C "$folder"  # the program alone is new
  "$folder/app"

  cmake --install "$folder" --prefix "$folder/prefix" >"$folder/log"
  tests/consumer/check.sh "$folder/_deps/spiraltorch-build" "$folder/prefix" "$compiler"
}

while read -r -u 3 name shared type; do
  if [ $# -gt 0 ] && [[ " $* " != *" $name "* ]]; then continue; fi
  say "$name, $type"
  build "$name" "$shared" "$type"
done 3<<<"$table"
