# The jobs run what a maintainer runs by hand; the Makefile and .ci/run install what they need.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    name: ${{ matrix.command }}
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # --init reaps the nodes that tests kill. Docker's seccomp profile would leave the addresses of programs random.
      options: --init --security-opt seccomp=unconfined
    env:
      MAY_SKIP: "no" # a skipped phase fails .ci/run
      QUORATE_NEEDS_VIRTUAL_TIME: 1 # else the tests of programs are skipped where tracing is refused
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        command: [make test, .ci/run]
    steps:
      - name: Install git and make
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install GCC, CMake and Python
        run: |
          packaging/toolchain "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: ${{ matrix.command }}

  ubuntu:
    name: the README's commands on Ubuntu, as an ordinary user
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install GCC, CMake and Python
        run: |
          packaging/toolchain "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - run: make demo WERROR=OFF
      - run: make test WERROR=OFF
