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
      options: --init # reaps the nodes that tests kill
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        command: [make quick, .ci/run]
    steps:
      - name: Install git and make
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends ca-certificates git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: ${{ matrix.command }}

  wheels:
    name: make wheels
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --init
    timeout-minutes: 60
    steps:
      - name: Install git and make
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make wheels
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist

  wheel:
    name: the wheel on ${{ matrix.system }}, Python ${{ matrix.python }}
    needs: wheels
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-22.04, windows-latest, macos-latest]
        python: ["3.10", "3.13"]
        include:
          - { system: ubuntu-22.04, tag: manylinux }
          - { system: windows-latest, tag: win_amd64 }
          - { system: macos-latest, tag: macosx }
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-python@v5
        with:
          python-version: ${{ matrix.python }}
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist
      - run: python packaging/prove_wheel.py dist/*${{ matrix.tag }}*.whl
        shell: bash
