# Before a release: .ci/release, .ci/platforms and one round of .ci/soak, then the wheels on their own systems. A maintainer
# runs the rest by hand: `.ci/release slow` and `.ci/soak long` need the public test data, and `.ci/platforms debian_13` and
# `.ci/soak ext4` need mounts.
name: Release

on:
  push:
    tags: ["*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.command }}
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --init --security-opt seccomp=unconfined # see ci.yml
    env:
      QUORATE_NEEDS_VIRTUAL_TIME: 1
    timeout-minutes: 180
    continue-on-error: ${{ startsWith(matrix.command, '.ci/soak') }} # a maintainer decides whether a finding blocks
    strategy:
      fail-fast: false
      matrix:
        command:
          - .ci/release promises upgrades
          - .ci/release browser wheel
          - .ci/platforms without_live portable warnings optimised aarch64 newest rock
          - .ci/platforms lite
          - .ci/platforms wheels wine
          - .ci/soak stalls differential verdicts
          - .ci/soak laws faults machines campaigns overload own_nodes
          - .ci/soak address threads browser
    steps:
      - name: Install git and make
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the last release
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
      - if: contains(matrix.command, 'promises')
        name: The long forms, without the public data
        run: make test-long
        env:
          PYTEST_ADDOPTS: --ignore=tests/python/pages
          QUORATE_TEST_INVARIANTS: 1
      - if: contains(matrix.command, 'wheels')
        uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist

  wheel:
    name: the wheel on ${{ matrix.system }}, Python ${{ matrix.python }}
    needs: check
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, windows-latest, macos-latest]
        python: ["3.14", "3.15"]
        include:
          - { system: ubuntu-latest, tag: manylinux }
          - { system: windows-latest, tag: win_amd64 }
          - { system: macos-latest, tag: macosx }
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: python packaging/prove_wheel.py dist/*${{ matrix.tag }}*.whl
        shell: bash
