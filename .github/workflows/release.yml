# Before a release: .ci/release, then its wheels on their own systems. A maintainer runs three phases by hand: `long` needs the
# public test data, and `debian_13` and `ext4` need mounts.
name: Release

on:
  push:
    tags: ["*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: .ci/release ${{ matrix.phases }}
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --init --security-opt seccomp=unconfined # see ci.yml
    env:
      QUORATE_NEEDS_VIRTUAL_TIME: 1
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        phases:
          - stalls verdicts upgrades
          - laws machines overload own_nodes
          - released_0_4 released_0_5 released_0_6
          - released_0_7 released_0_8 released_0_9
          - browser lite
          - address threads
          - without_live portable warnings optimised aarch64 newest rock
          - wheels wine
    steps:
      - name: Install git and make
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/release ${{ matrix.phases }}
      - if: contains(matrix.phases, 'stalls')
        name: The long forms, without the public data
        run: make test-long
        env:
          PYTEST_ADDOPTS: --ignore=tests/python/pages
          QUORATE_TEST_INVARIANTS: 1
      - if: contains(matrix.phases, 'wheels')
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
        python: ["3.10", "3.13", "3.14", "3.15"]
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
