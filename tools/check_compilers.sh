#!/usr/bin/env bash
# Whether the library builds with the oldest and the newest compilers that we promise, installs and serves a stranger's
# project by add_subdirectory, FetchContent, find_package and pkg-config. Each builds once, in other modes than
# its neighbours, so that g++ and clang both meet every mode; g++ 12 with a static release of C++20 is
# what test.sh builds for all tests. The versions between them check the syntax of the same sources.
#
# tools/check_compilers.sh [COMPILER...]: by default all.
# A compiler of another Debian than this one works in a root of its own, for which this must run as root.
# clang 17 has C++20 alone there: with libstdc++ 14, C++23 refuses a std::map's operator[] in any program.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh

# compiler, Debian that has it, library, build type, C++, what to check
table="clang++-14 bookworm shared Debug   23 build
clang++-15 bookworm static Debug   20 syntax
clang++-16 bookworm shared Debug   20 syntax
clang++-17 trixie   static Debug   20 syntax
clang++-18 trixie   shared Debug   20 syntax
clang++-19 trixie   static Release 20 build
g++-14     trixie   shared Debug   23 build"
debian=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
out=$PWD/build/compilers
httplib=$(sed -n 's/^SPIRALTORCH_HTTPLIB_INCLUDE:PATH=//p' build/dev/CMakeCache.txt)

# configure COMPILER LIBRARY TYPE STANDARD: sets $folder.
configure() {
  folder=$out/$1
  shared=$([ "$2" = shared ] && echo ON || echo OFF)
  mkdir -p "$folder"
  cmake -S tests/consumer/subproject -B "$folder" -G Ninja -DSPIRALTORCH="$PWD" \
    -DCMAKE_CXX_COMPILER="$1" -DBUILD_SHARED_LIBS="$shared" -DCMAKE_BUILD_TYPE="$3" \
    -DCMAKE_CXX_STANDARD="$4" -DCMAKE_CXX_FLAGS="-Wall -Wextra" -DCMAKE_COMPILE_WARNING_AS_ERROR=ON \
    -DCMAKE_CXX_FLAGS_DEBUG= -DSPIRALTORCH_NATIVE=ON -DSPIRALTORCH_INSTALL=ON -DCMAKE_EXPORT_COMPILE_COMMANDS=ON \
    "-DSPIRALTORCH_WEBGPU_INCLUDE=$webgpu" "-DSPIRALTORCH_HTTPLIB_INCLUDE=$httplib" -DSPIRALTORCH_SERVER=ON \
    >"$folder/log" || { cat "$folder/log" && return 1; }
}

# syntax COMPILER LIBRARY TYPE STANDARD: the commands of that build, which then generate no code.
syntax() {
  configure "$@"
  # shellcheck disable=SC2046 # generated sources and precompiled headers, one word a line
  ninja -C "$folder" cmake_object_order_depends_target_spiraltorch \
    $(ninja -C "$folder" -t targets all | grep -oE '^[^:]+\.pch')
  python3 - "$folder/compile_commands.json" <<'PYTHON' | (cd "$folder" && xargs -0 -n 1 -P "$(nproc)" sh -c)
import json, re, sys

for entry in json.load(open(sys.argv[1])):
    if "cmake_pch" not in entry["file"]:
        print(re.sub(r" -o \S+ -c ", " -fsyntax-only ", entry["command"]), end="\0")
PYTHON
}

# build COMPILER LIBRARY TYPE STANDARD
build() {
  configure "$@"
  ninja -C "$folder"
  "$folder/app"
  cmake -DFETCH=ON "$folder" >"$folder/log" || { cat "$folder/log" && return 1; }
  ninja -C "$folder"  # the program alone is new
  "$folder/app"
  cmake --install "$folder" --prefix "$folder/prefix" >"$folder/log"
  tests/consumer/check.sh "$folder/_deps/spiraltorch-build" "$folder/prefix" "$1" "$4"
}

# CPU seconds of all that this script ran so far.
children_seconds() { python3 -c "
import os
fields = open('/proc/$$/stat').read().rpartition(')')[2].split()
print((int(fields[13]) + int(fields[14])) // os.sysconf('SC_CLK_TCK'))"; }

if [ "${1:-}" = --here ]; then  # --here WEBGPU COMPILER LIBRARY TYPE STANDARD syntax|build
  webgpu=$2
  # shellcheck disable=SC2086 # the packages are several words
  ensure_packages $build_packages pkg-config "${3/clang++/clang}"
  "$7" "${@:3:4}"
  exit
fi

mkdir -p "$out"
ensure_packages bsdextrautils
webgpu=$(echo "$PWD"/build/venv/lib/python3*/site-packages/wgpu/resources)
summary=""
failed=0
while read -r -u 3 compiler release modes; do
  if [ $# -gt 0 ] && [[ " $* " != *" $compiler "* ]]; then continue; fi
  say "$compiler: $modes"
  there=()
  if [ "$release" != "$debian" ]; then there=(in_root "$out" "$release"); fi
  before=$(children_seconds)
  # shellcheck disable=SC2086 # the modes are several words
  if "${there[@]}" "$PWD/tools/check_compilers.sh" --here "$webgpu" "$compiler" $modes; then
    result=pass
  else
    result=FAIL
    failed=1
  fi
  summary+="$compiler $modes $result $(($(children_seconds) - before))"$'\n'
done 3<<<"$table"
printf '\ncompiler library type C++ check result CPU-seconds\n%s' "$summary" | column -t
exit $failed
