# Every change runs .ci/run, and each week and a manual run the long checks. A tag or a manual run builds the wheels, the source
# archive and the site, and runs the programs of examples/session with each wheel. A tag then publishes all of them.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 90
    env:
      CCACHE_DIR: /ccache
      CCACHE_MAXSIZE: 2G
      MESA_SHADER_CACHE_DIR: /ccache/shaders # of the software adapter
      SPIRALTORCH_BASE: ${{ github.event.pull_request.base.sha || github.event.before }} # selects checks by the changes
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates ccache zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the history tells which files are new
      - uses: actions/cache@v5
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - uses: actions/cache@v5
        with:
          path: build/torchenv
          key: torchenv-${{ hashFiles('tools/check_libraries.sh') }}
      - uses: mamba-org/setup-micromamba@v3 # for PyTorch's CPU build
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - if: github.ref_type == 'tag'
        name: The tag is the version
        run: grep -qF "project(spiraltorch VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - run: CXX=$(tools/compiler.sh gcc-16) .ci/run

  parts:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      list: ${{ steps.parts.outputs.list }}
    steps:
      - uses: actions/checkout@v7
      - id: parts
        run: echo "list=$(tools/long_checks.sh --list | jq -Rc 'split(" ")')" >>"$GITHUB_OUTPUT"

  long:
    needs: parts
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --shm-size=2g # for other Debians' roots, network namespaces and MPI
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.list) }}
    env:
      CCACHE_DIR: /ccache
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates ccache zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/cache/restore@v5 # that of `test`: most parts need its build/dev
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: CXX=$(tools/compiler.sh gcc-16) tools/long_checks.sh "$PART"
        env:
          PART: ${{ matrix.part }}

  wheels:
    if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
    needs: test
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 120
    strategy:
      matrix:
        target: [linux-x86_64, linux-aarch64, macos-arm64, windows-x86_64]
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates python3 python3-venv
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/build_wheels.py --only "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
      - uses: actions/upload-artifact@v7
        with:
          name: wheels-${{ matrix.target }}
          path: build/dist/*.whl
          if-no-files-found: error

  installed:
    needs: wheels
    runs-on: ${{ matrix.system.runner }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        python: ["3.10", "3.11", "3.13"] # one for each wheel
        system:
          - { runner: ubuntu-24.04, target: linux-x86_64 }
          - { runner: ubuntu-24.04-arm, target: linux-aarch64 }
          - { runner: macos-15, target: macos-arm64 }
          - { runner: windows-2022, target: windows-x86_64 }
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: examples/session
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
      - uses: actions/download-artifact@v8
        with:
          name: wheels-${{ matrix.system.target }}
          path: wheels
      - run: python -m pip install --no-index --find-links wheels spiraltorch-cpp
      - run: python -m spiraltorch devices
      - if: matrix.system.target == 'macos-arm64'
        name: The kernels give right results with Metal
        run: python -m spiraltorch devices --check
      - run: for program in examples/session/*.py; do python "$program"; done
        env:
          PYTHONUTF8: "1"

  sources:
    if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.12"
      - run: tools/check_sdist.sh
      - uses: actions/upload-artifact@v7
        with:
          name: sources
          path: build/dist/*.tar.gz
          if-no-files-found: error
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends doxygen
      - run: pip install -r tools/site/requirements.txt
      - run: mkdocs build # .ci/run has checked it with --strict
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  # PyPI comes first: its files cannot be replaced, while the release and the site can be made again.
  pypi:
    if: github.ref_type == 'tag' && github.event_name == 'push'
    needs: [installed, sources]
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write # trusted publishing
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: "{wheels-*,sources}"
          merge-multiple: true
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1

  release:
    needs: pypi
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: "{wheels-*,sources}"
          merge-multiple: true
          path: dist
      - name: The changelog's section of this version
        run: awk -v version="${GITHUB_REF_NAME#v}" '/^## / { is_own = $2 == version; next } is_own' CHANGELOG.md >notes.md
      - run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}

  site:
    needs: pypi
    runs-on: ubuntu-24.04
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    permissions:
      pages: write
      id-token: write
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
