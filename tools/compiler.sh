#!/usr/bin/env bash
# Installs a compiler that the system lacks, and prints the path of its C++ driver: export CXX=$(tools/compiler.sh gcc-16)
#   gcc-16, gcc-13  from conda-forge, with the system's headers and libraries. Needs micromamba
#   gcc-arm         from conda-forge, for 64-bit ARM. Needs micromamba
#   clang-22        from Debian, with libc++, as the wheels have it
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tools/setup.sh
. tools/setup.sh
name=${1:-}
folder=$PWD/build/toolchains/$name

# from_conda PACKAGE
from_conda() {
  command -v micromamba >/dev/null || { echo "$name is installed by micromamba: put that program on the PATH." && return 1; }
  say "Installing $1 from conda-forge into $folder"
  rm -rf "$folder"
  micromamba create -y -q -p "$folder" -c conda-forge "$1"
}

# driver NAME COMMAND: writes a script that runs the command.
driver() {
  mkdir -p "$folder"
  printf '#!/bin/sh\nexec %s "$@"\n' "$2" >"$folder/$1"
  chmod +x "$folder/$1"
}

install() {
  case $name in
    gcc-16 | gcc-13)
      local arch
      arch=$(uname -m)
      ensure_packages libc6-dev
      from_conda "gxx_impl_linux-${arch/x86_64/64}=${name#gcc-}"
      # Debian keeps a part of its headers and libraries in folders that are named after the architecture.
      driver c++ "'$folder/bin/$arch-conda-linux-gnu-g++' --sysroot=/ -B/usr/lib/$arch-linux-gnu \
-idirafter /usr/include/$arch-linux-gnu -Wl,-rpath-link,/usr/lib/$arch-linux-gnu"
      ;;
    gcc-arm)
      from_conda "gxx_impl_linux-aarch64>=15"
      driver c++ "'$folder/bin/aarch64-conda-linux-gnu-g++' -Wno-psabi"
      ;;
    clang-22)
      ensure_packages clang-22 libc++-22-dev libc++abi-22-dev
      # Debian 12's shared libc++ is that of version 19, which lacks functions that these headers call.
      driver c++ "clang++-22 -stdlib=libc++ --start-no-unused-arguments -static-libstdc++ --end-no-unused-arguments"
      ;;
    *)
      sed -n '2,5s/^# //p' tools/compiler.sh
      return 2
      ;;
  esac
}

[ -x "$folder/c++" ] || install >&2
echo "$folder/c++"
