# Shared by run.sh and the scripts that test: installs what is missing, and says so first. Source it, do not run it.

# Builds and runs: Ninja, Python with headers, headers of Highway, KISS FFT, JSON, xxHash and
# CLI11, and what unpacks files, reads XML and YAML, and knows Unicode.
build_packages="ninja-build python3 python3-venv python3-dev libhwy-dev libkissfft-dev nlohmann-json3-dev
  libcli11-dev zlib1g-dev libzstd-dev liblzma-dev libexpat1-dev libyaml-dev libutf8proc-dev libxxhash-dev"

# say TITLE: begins a step, with the minutes and seconds since the outermost script began.
export SPIRALTORCH_STARTED=${SPIRALTORCH_STARTED:-$(date +%s)}
say() {
  local seconds=$(($(date +%s) - SPIRALTORCH_STARTED))
  printf '\n== [%d:%02d] %s\n' $((seconds / 60)) $((seconds % 60)) "$*"
  [ -z "${SPIRALTORCH_STEPS:-}" ] || echo "$seconds $*" >>"$SPIRALTORCH_STEPS"
}

# choose_compiler: exports CXX. Unless the caller has set it, it is the first of the usual names that is new enough.
choose_compiler() {
  local name
  for name in ${CXX:-g++-16 g++ c++ g++-15 g++-14 g++-13 clang++-22}; do
    if "$name" -E cmake/compiler_version.cpp >/dev/null 2>&1; then
      export CXX=$name
      return
    fi
  done
  echo "SpiralTorch needs GCC 13 or later, or Clang 22 or later with libc++ or the library of such a GCC, but" \
    "${CXX:-the default compiler} is none of these. Install GCC 16, and name it in the variable CXX." \
    "With micromamba, this does both: export CXX=\$(tools/compiler.sh gcc-16)" >&2
  return 1
}

# ensure_cmake: installs CMake from PyPI, unless the one on the PATH is new enough.
ensure_cmake() {
  local version
  version=$(cmake --version 2>/dev/null | sed -n '1s/^cmake version //p') || true
  if printf '%s\n' 4.4 "$version" | sort -C -V; then return; fi
  ensure_venv build/venv cmake==4.5.2
  mkdir -p build/bin && ln -sf "$PWD"/build/venv/bin/{cmake,ctest} build/bin
  hash -r
}
export PATH=$PWD/build/bin:$PATH

# Refuses a system whose packages these scripts cannot install.
check_system() {
  command -v dpkg-query >/dev/null && return
  echo "This script installs packages of Debian or Ubuntu, and this system has no dpkg." >&2
  echo "Install the packages that docs/install.md lists for your system, and run: pip install ." >&2
  return 1
}

# ensure_packages NAME...: installs the Debian packages that are missing.
ensure_packages() {
  check_system || return
  missing=""
  for package in "$@"; do
    dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' ||
      missing="$missing $package"
  done
  [ -n "$missing" ] || return 0
  say "Installing Debian packages:$missing"
  line="apt-get update && apt-get install -y --no-install-recommends$missing"
  if [ "$(id -u)" = 0 ]; then
    sh -c "export DEBIAN_FRONTEND=noninteractive; $line"
  elif command -v sudo >/dev/null; then
    sudo sh -c "export DEBIAN_FRONTEND=noninteractive; $line"
  else
    echo "These packages are missing and this user is neither root nor has sudo."
    echo "Ask an administrator to run:"
    echo "  $line"
    return 1
  fi
}

# ensure_venv DIR REQUIREMENT...: a virtual environment holding the Python packages named.
ensure_venv() {
  venv=$1
  shift
  [ -x "$venv/bin/python" ] || python3 -m venv "$venv"
  "$venv/bin/python" - "$@" 2>/dev/null <<'PYTHON' || {
import importlib.metadata, sys
for requirement in sys.argv[1:]:
    name, _, version = requirement.partition("==")
    if importlib.metadata.version(name) != version:
        sys.exit(1)
PYTHON
    say "Installing into $venv from PyPI: $*"
    "$venv/bin/python" -m pip install -q --disable-pip-version-check "$@"
  }
}

# ensure_pytorch DIR VERSION PACKAGE...: an environment with the Python of build/venv, which is that of the wheel. PyTorch
# comes from conda-forge, whose build for CPUs leaves out the gigabytes for GPUs.
ensure_pytorch() {
  local version wanted
  version=$(build/venv/bin/python -c 'import sys; print("%d.%d" % sys.version_info[:2])')
  wanted=("python=$version" "pytorch=$2=cpu_generic*" "${@:3}" pip)
  [ "$(cat "$1/wanted" 2>/dev/null)" != "${wanted[*]}" ] || return 0
  command -v micromamba >/dev/null || { echo "PyTorch is installed by micromamba: put that program on the PATH." && return 1; }
  say "Installing into $1 from conda-forge: ${wanted[*]}"
  rm -rf "$1"
  micromamba create -y -q -p "$1" -c conda-forge "${wanted[@]}"
  echo "${wanted[*]}" >"$1/wanted"
}

# link_sources PYTHON: replaces the Python files of its installed package by links to the sources, so that the next import
# sees an edit. Folders are not linked: pip would delete the sources through them.
link_sources() {
  local site file
  site=$("$1" -c "import sysconfig; print(sysconfig.get_path('platlib'))")
  find "$site/spiraltorch" -xtype l -delete
  while read -r file; do
    if [ ! -L "$site/$file" ]; then
      mkdir -p "$site/${file%/*}" && ln -sf "$PWD/python/$file" "$site/$file"
    fi
  done < <(cd python && find spiraltorch -type f ! -name '*.pyc')
}

# in_root FOLDER DEBIAN COMMAND...: in a root of that Debian below FOLDER, where this folder has the same path.
# The root is made at the first call, and then reused.
in_root() {
  root=$1/$2
  if [ ! -e "$root/ready" ]; then
    ensure_packages debootstrap
    debootstrap --variant=minbase "$2" "$root" http://deb.debian.org/debian >"$1/log" ||
      { tail "$1/log" && return 1; }
    touch "$root/ready"
  fi
  mkdir -p "$root$PWD"
  # shellcheck disable=SC2016 # the inner shell expands these
  unshare --mount --fork bash -c 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" &&
    mount --rbind /sys "$0/sys" && mount --bind "$PWD" "$0$PWD" && exec chroot "$0" "$@"' "$root" "${@:3}"
}
