#!/usr/bin/env bash
# What a stranger meets in a library that was built in a folder and installed from there, as a package for
# CMake and for pkg-config; whether its headers are silent, and what it exports.
# check.sh BUILD PREFIX COMPILER
set -euo pipefail
build=$1 prefix=$2 compiler=$3
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "fail: $*" && exit 1; }
say() { echo "-- $*"; }

# stranger WHAT OPTION...: a project that looks for the package where the options say.
stranger() {
  say "find_package, $1"
  cmake -S "$here/find_package" -B "$work/$1" -G Ninja -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_CXX_COMPILER="$compiler" "${@:2}" >"$work/log" ||
    { cat "$work/log" && return 1; }
  ninja -C "$work/$1" >"$work/log" || { cat "$work/log" && return 1; }
  "$work/$1/app"
}
stranger installed -DCMAKE_PREFIX_PATH="$prefix"
stranger built -Dspiraltorch_DIR="$build"

say "the example project"
{ cmake -S "$here/../../examples/cpp/hyperbolic_classifier" -B "$work/example" -G Ninja -DCMAKE_CXX_COMPILER="$compiler" \
  -DCMAKE_PREFIX_PATH="$prefix" && ninja -C "$work/example"; } >"$work/log" || { cat "$work/log" && exit 1; }
[ "$("$work/example/hyperbolic_classifier")" = "classes: 1 0" ] || fail "the example project predicts other classes"

say "pkg-config"
PKG_CONFIG_PATH=$(dirname "$(find "$prefix" -name spiraltorch.pc)")
export PKG_CONFIG_PATH
libraries=$(pkg-config --variable=libdir spiraltorch)
# shellcheck disable=SC2046 # these are several words
"$compiler" -std=c++23 "$here/main.cpp" $(pkg-config --cflags --libs spiraltorch) -o "$work/app"
LD_LIBRARY_PATH=$libraries "$work/app"

say "headers, with warnings as errors"
(cd "$prefix/include" && find spiraltorch -name '*.hpp' | sort | sed 's/.*/#include <&>/') >"$work/all.cpp"
for less in "" "-fno-rtti -fno-exceptions"; do
  # shellcheck disable=SC2086
  "$compiler" -std=c++23 $less -I"$prefix/include" -fsyntax-only \
    -Wall -Wextra -Wconversion -Wshadow -Wpedantic -Werror "$work/all.cpp"
done

if ! pkg-config --cflags spiraltorch | grep -q SPIRALTORCH_NO_TOOLKIT; then
  say "the program"
  "$prefix/bin/spiraltorch" --version
fi

if [ -e "$libraries/libspiraltorch.so" ]; then
  say "the shared library's name and symbols"
  readelf -d "$libraries/libspiraltorch.so" | grep -q 'SONAME.*libspiraltorch\.so\.[0-9]*\.[0-9]*\]' ||
    fail "the soname is not that of a minor version"
  if nm -DC --defined-only "$libraries/libspiraltorch.so" | cut -d' ' -f3- |
    grep -E '^(hwy|nlohmann|kissfft|CLI)|^(XML_|yaml_|ZSTD|FSE_|HUF_|XXH|lzma_|inflate|deflate|crc32|adler)'; then
    fail "it exports what belongs to others"
  fi
fi
echo pass
