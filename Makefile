# make demo       the Python package, then the demo
# make build      everything that use and tests need; afterwards .venv/bin/quorate works
# make test       the C, Python and Lua tests, except those marked slow; one by one: test-c, test-python, test-lua
# make test-all   the slow ones too
# make test-long  all of them, with more seeds and larger searches
# make coverage   which of the lines that test-all reaches does `make test` reach?
# make play       the page of `quorate play`, which that command otherwise builds when it is first used
# make browser-tools  Playwright, for the tests of pages
# make site       README.md and docs/ as a website: build/site/index.html
# make lite       the course as a website that needs no installation: build/lite/course; `make test-lite` tests it
# make lessons    runs the notebooks of examples/course, and stores their outputs
# make bench      the simulator's speed, in a build that is optimised like a wheel
# make bench-peers  that build beside etcd's Raft, SimPy, Stateright and porcupine; `make bench-build` only builds them
# make bench-bugs   how soon the campaigns of that build find bugs; BUGS="reports papers" selects some
# make wheels     wheels for Linux, Windows and macOS, and an sdist, in dist/; `make wheel` builds only the first
# make test-wine | test-source   the Windows wheel under Wine; an installation from the sources in a bare Debian
# make lint | format | sanitize | tsan | fuzz | hostile | rock | clean
#
# All of it is repeatable, and quick when nothing changed: what is done is remembered below build/stamps.
# One CMake tree, build/dev, compiles the core once for the library, both bindings and the C tests. It optimises little.
# .venv imports the package from python/, so a change there needs no build; the extension is copied into that folder.
# The Lua files and module are installed into the prefix .venv, where `quorate run script.lua` looks for them.

.DEFAULT_GOAL := build
.NOTPARALLEL:
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c

PYTHON ?= python3
JOBS ?= $(shell nproc)
# Continuous integration sets CI; others may have a newer compiler with newer warnings.
WERROR ?= $(if $(CI),ON,OFF)

VENV ?= .venv
BUILD ?= build
BIN := $(VENV)/bin
DEV := $(BUILD)/dev
STAMPS := $(BUILD)/stamps
configured := $(STAMPS)/configured-$(WERROR)
# From PyPI, so that the system needs none.
CMAKE ?= $(BIN)/cmake
CTEST ?= $(BIN)/ctest
# Python compiles the few modules that are imported; pip would compile all, which takes most of its time.
INSTALL := $(BIN)/python -m pip install -q --disable-pip-version-check --no-compile
# The checkout's path may have spaces, which make cannot take in a target. So targets are relative, and commands quote it.
absolute = $(if $(filter /%,$(1)),$(1),$(CURDIR)/$(1))
# The archives of the libraries that the page and the wheels compile themselves.
export QUORATE_SOURCES ?= $(call absolute,$(BUILD)/sources)
unexport PYTHONDONTWRITEBYTECODE
MAKEFLAGS += --no-print-directory
# Through bash, because some programs that unpack a zip drop the modes of files.
STAGE := bash .ci/stage
PACKAGES = PYTHON="$(PYTHON)" bash .ci/install-packages

.PHONY: demo build test test-all test-long test-c test-python test-lua coverage play site lessons bench hostile lint \
  format sanitize tsan fuzz wheel wheels test-wine test-source rock clean system python libraries c browser-tools always \
  bench-build bench-peers bench-bugs lite test-lite

# $(call beside,STAMP,COMMAND): pip and pytest use one processor at most, so they work beside the compiler.
beside = $(MAKE) -s $(STAMPS)/$(1) &>$(BUILD)/$(1).log & other=$$!; \
  failed=0; $(2) || failed=1; wait $$other || failed=1; cat $(BUILD)/$(1).log; exit $$failed
tools = $(if $(QUORATE_QUICK),quick-tools,test-tools)

build: $(STAMPS)/tests-configured
	@$(call beside,$(tools),$(MAKE) libraries)
	@$(call beside,collected,$(compile_tests))

demo: python
	@echo && $(BIN)/quorate demo

lessons: python $(STAMPS)/test-tools
	$(BIN)/python examples/course/store_outputs.py

# --- System packages and the virtual environment ----------------------------------------------------------------

system: $(STAMPS)/test-system
$(STAMPS)/system: packages.txt .ci/install-packages
	@$(PACKAGES) packages.txt
	@mkdir -p $(@D) && touch $@

$(STAMPS)/test-system: tests/packages.txt $(STAMPS)/system
	@$(PACKAGES) tests/packages.txt
	@touch $@

# pip installs the package's metadata, its command and a path to python/. It compiles nothing.
editable = $(INSTALL) --no-build-isolation \
  $(addprefix --config-settings=,wheel.cmake=false wheel.platlib=true editable.mode=inplace) -e

# A virtual environment and CMake's trees hold absolute paths, so a checkout that was moved or copied makes them again.
$(STAMPS)/place: always | $(STAMPS)/system
	@if [[ -e $@ && $$(<$@) != "$$(pwd -P)" ]]; then echo "== this folder was $$(<$@), so make builds it again"; \
	  rm -rf .venv $@; find $(BUILD) -maxdepth 3 -name CMakeCache.txt -delete; \
	  find python tests -name '*.pyc' -delete; fi
	@[[ -e $@ ]] || pwd -P >$@

$(STAMPS)/venv: $(STAMPS)/system $(STAMPS)/place pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 14) and "Quorate needs Python 3.14 or newer, \
	this is " + sys.version.split()[0] + "; name another one: make PYTHON=...")'
	@test -x $(BIN)/pip || $(STAGE) "a virtual environment in $(VENV)" $(PYTHON) -m venv $(VENV)
	@$(STAGE) "the Python packages for building" $(INSTALL) 'scikit-build-core>=1.2' 'cffi>=2.1' 'cmake>=4.4'
	@$(STAGE) "the command quorate" $(editable) .
	@touch $@

$(STAMPS)/quick-tools: $(STAMPS)/venv | $(STAMPS)/test-system
	@$(STAGE) "the Python packages for tests" $(editable) '.[test]'
	@touch $@

$(STAMPS)/test-tools: $(STAMPS)/quick-tools
	@$(STAGE) "the Python packages for slow tests" $(editable) '.[test,test-all]'
	@touch $@

# Tests of pages are skipped without it. It downloads no browser: they use the system's Chromium.
browser-tools: $(STAMPS)/browser-tools
$(STAMPS)/browser-tools: $(STAMPS)/test-tools
	@$(STAGE) Playwright $(editable) '.[browser]'
	@touch $@

$(STAMPS)/dev-tools: $(STAMPS)/test-tools
	@$(STAGE) "the linters" $(editable) '.[dev]'
	@touch $@

# --- The core, its bindings and the C tests ---------------------------------------------------------------------

$(configured): $(STAMPS)/venv Makefile
	@$(STAGE) "the compiler and the libraries" $(CMAKE) -S . -B $(DEV) -G Ninja -DCMAKE_BUILD_TYPE=Dev \
	  -DQUORATE_WERROR=$(WERROR) \
	  -DQUORATE_STATIC=ON -DQUORATE_LUA=ON -DQUORATE_PYTHON=ON -DPython_EXECUTABLE="$(call absolute,$(BIN)/python)" \
	  -DQUORATE_PLAY=OFF -DQUORATE_PLAY_LATER=ON -DQUORATE_SOURCES="$$QUORATE_SOURCES"
	@rm -f $(STAMPS)/configured-*; touch $@

# The tests join the same tree later, so that the demo needs none of their packages.
$(STAMPS)/tests-configured: $(configured) $(STAMPS)/test-system
	@$(STAGE) "the libraries for tests" $(CMAKE) -DQUORATE_TESTS=ON $(DEV)
	@touch $@

compile = $(CMAKE) --build $(DEV) -j $(JOBS) --target

page := $(DEV)/play.html
page_sources := $(shell find bindings/play core/src core/include -type f -not -name '*.pyc' 2>/dev/null)

# What the commands need, so that the first look does not wait for tests. A page that is older than its sources would
# give other hashes than the library: it goes, and is built again when it is needed.
python: $(configured)
	@$(STAGE) "the core, the Python extension and the Lua module" $(compile) _quorate package_node quorate-node quorate_lua
	@$(CMAKE) --install $(DEV) --component python --prefix python >/dev/null
	@$(CMAKE) --install $(DEV) --component lua --prefix $(VENV) >/dev/null
	@$(BIN)/python -m compileall -q python/quorate
	@[[ ! -e $(page) || -z $$(find $(page_sources) -newer $(page)) ]] || rm $(page)

libraries: $(STAMPS)/tests-configured python
	@$(STAGE) "the C library" $(compile) quorate quorate_static

compile_tests = $(STAGE) "the C tests" $(compile) all
c: libraries
	@$(compile_tests)

# --- The page of `quorate play` ---------------------------------------------------------------------------------

$(STAMPS)/page-tools: $(STAMPS)/venv
	@$(STAGE) "a compiler for WebAssembly, from PyPI" $(INSTALL) $$(grep -Eo '\<(ziglang|zopfli)>=[^"]*' pyproject.toml)
	@touch $@

$(page): $(page_sources) | $(configured) $(STAMPS)/page-tools
	@CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(STAGE) "the core as WebAssembly" $(compile) play
	@touch $@

play: $(page)

# --- The docs as a website --------------------------------------------------------------------------------------

$(STAMPS)/site-tools: $(STAMPS)/venv Makefile
	$(INSTALL) 'furo>=2025.12' 'myst-parser>=5.2'
	@touch $@

# Pages of protocols link to runs in the page of `quorate play`. Without that page, the site has no such links.
site: python $(STAMPS)/test-tools $(STAMPS)/site-tools
	@rm -rf $(BUILD)/site
	@if $(MAKE) -s $(page); then play=(-D "html_extra_path=$(call absolute,$(page))"); else play=(); \
	  echo "== the site is built without the page of \`quorate play\`, which cannot be built here; see above"; fi; \
	$(BIN)/sphinx-build -qEW -c docs -d $(BUILD)/doctrees "$${play[@]}" . $(BUILD)/site
	@cp $(BUILD)/site/README.html $(BUILD)/site/index.html
	@echo "== the docs as a website: $(BUILD)/site/index.html"

# --- The course in a browser ------------------------------------------------------------------------------------

NOTEBOOKS ?= examples/course/*.ipynb
lite: $(page) $(STAMPS)/page-tools
	@CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(BIN)/python packaging/lite/make_site.py $(BUILD)/lite $(page) $(NOTEBOOKS)

test-lite: python browser-tools lite
	@echo chromium | $(PACKAGES) -
	QUORATE_LITE=$(BUILD)/lite $(BIN)/python -m pytest -q tests/python/lite
	$(BIN)/python bench/speed/first_visit.py $(BUILD)/lite/offline

# --- Tests ----------------------------------------------------------------------------------------------------

# More workers than processors: tests of live clusters spend half of their time waiting.
WORKERS ?= $(shell echo $$(($(JOBS) * 2)))
ctest = $(CTEST) --test-dir $(DEV) --output-on-failure --no-tests=error -j $(JOBS)
pytest = $(BIN)/python -m pytest -q --dist worksteal -n $(WORKERS) $(SELECT)
run_tests = QUORATE_BUILD="$(call absolute,$(DEV))" $(BIN)/python tests/run.py $(BUILD)

test test-c test-python test-lua: export QUORATE_QUICK = 1
test-long: export QUORATE_LONG = 1

test test-all test-long: build
	@$(run_tests) "C and Lua" "$(ctest)" Python "$(pytest)"

test-c: c
	@$(run_tests) C "$(ctest) -LE lua"

test-python: build
	@$(run_tests) Python "$(pytest)"

test-lua: libraries
	@$(run_tests) Lua "$(ctest) -L lua"

# The first time, each worker would compile the tests and all that they import. The real run reports any error.
$(STAMPS)/collected:
	@$(STAGE) "the Python tests" bash -c '$(BIN)/python -m pytest -q --collect-only || true'
	@touch $@

coverage: system
	@$(PYTHON) tests/line_coverage.py $(BUILD)/coverage

# A long storm of random frames from a peer with an allowed key; the tests have a short one.
HOSTILE_FRAMES ?= 10000000
hostile: c
	QUORATE_HOSTILE_FRAMES=$(HOSTILE_FRAMES) $(DEV)/tests/test_live_hostile

# --- Speed ------------------------------------------------------------------------------------------------------

BENCH := $(BUILD)/bench
PEERS := bench/speed/peers
# ALL bundles the libraries, as pip does. MISSING takes the system's.
FETCH ?= ALL
# $(call optimised,SOURCE,FOLDER): the optimised package, in FOLDER/site.
optimised = CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(STAGE) "an optimised build in $(2)" $(INSTALL) --no-build-isolation \
  --upgrade --target $(2)/site --config-settings=build-dir="$(call absolute,$(2))/cmake" \
  $(addprefix --config-settings=cmake.define.QUORATE_,LTO=ON PLAY=OFF LUA=ON PEERS=ON FETCH=$(FETCH)) "$(call absolute,$(1))"
# -S hides the package in .venv, which would be found first.
optimised_python = PYTHONPATH="$(call absolute,$(BENCH))/site" $(BIN)/python -S

$(BENCH)/site: $(STAMPS)/venv always
	@$(call optimised,.,$(BENCH))

$(BENCH)/commits/%/site: | $(STAMPS)/venv
	@mkdir -p $(@D)/source && git archive $* | tar -x -C $(@D)/source
	@$(call optimised,$(@D)/source,$(@D))

bench: $(BENCH)/site
	@$(optimised_python) -m quorate bench sim

bench-build: $(BENCH)/site $(BESIDE:%=$(BENCH)/commits/%/site)
	@JOBS=$(JOBS) $(STAGE) "the peers" bash $(PEERS)/build.sh "$(call absolute,$(BENCH))" "$(call absolute,$(BIN))/python"

bench_libraries = QUORATE_LIBRARIES="$(call absolute,$(BENCH))/libraries"

bench-peers: bench-build $(BENCH)/libraries/pysyncobj-0.3.17
	@$(bench_libraries) $(optimised_python) $(PEERS)/compare.py $(BENCH) $(ROWS) $(BESIDE:%=--beside %) $(ROUNDS:%=--rounds %)

# --- Bugs -------------------------------------------------------------------------------------------------------

$(BENCH)/libraries/pysyncobj-%: | $(STAMPS)/venv
	@$(STAGE) "PySyncObj $*" $(INSTALL) --target $@ pysyncobj==$*

bench-bugs: $(BENCH)/site $(BENCH)/libraries/pysyncobj-0.3.11 $(BENCH)/libraries/pysyncobj-0.3.17
	@rm -f $(BENCH)/bugs-grow.jsonl
	@$(bench_libraries) $(optimised_python) bench/bugs/compare.py $(BUGS) --jobs $(JOBS) --grow $(BENCH)/bugs-grow.jsonl
	@[[ -n "$(BUGS)" ]] || $(bench_libraries) $(optimised_python) bench/bugs/shrink.py

# --- Style ----------------------------------------------------------------------------------------------------

c_files = $(shell find core tests bindings bench examples -name '*.[ch]' 2>/dev/null)
lua_files = $(shell find lua bindings tests examples -name '*.lua' 2>/dev/null)
# New files count too. A shell file is named *.sh, or names a shell in its first line.
project_files = $(PYTHON) tests/style/project.py
js_files = $(filter %.js %.cjs %.mjs,$(shell $(project_files)))
shell_files = $(shell awk 'FILENAME ~ /\.(ba)?sh$$/ || /^.!.*[\/ ](ba|da)?sh( |$$)/ { print FILENAME } { nextfile }' \
  $(wildcard $(shell $(project_files))))

# From npm: Debian's ESLint is too old for the pages' JavaScript.
ESLINT := $(BUILD)/eslint
$(STAMPS)/eslint: $(STAMPS)/system
	command -v npm >/dev/null || echo npm | $(PACKAGES) -
	npm install --silent --no-audit --no-fund --ignore-scripts --prefix $(ESLINT) eslint@10 @eslint/js@10 globals@17
	@touch $@

# Every linter has its say before the first failure ends it.
lint: $(STAMPS)/dev-tools $(STAMPS)/eslint
	@$(PACKAGES) .ci/packages.txt
	@failed=0; try() { echo "== $${1##*/}"; "$$@" || failed=1; }; \
	try $(BIN)/ruff check -q .; \
	try $(BIN)/mypy; \
	try clang-format-22 --dry-run --Werror $(c_files); \
	echo "== clang-tidy"; $(PYTHON) tests/style/tidy.py || failed=1; \
	[[ -z "$(lua_files)" ]] || try luacheck -q $(lua_files); \
	try shellcheck -x $(shell_files); \
	NODE_PATH="$(call absolute,$(ESLINT))/node_modules" try $(ESLINT)/node_modules/.bin/eslint $(js_files); \
	exit $$failed

format: $(STAMPS)/dev-tools
	$(BIN)/ruff check -q --fix .
	clang-format-22 -i $(c_files)

# --- Other builds ---------------------------------------------------------------------------------------------

other_build = CC=$(1) cmake -S . -B $(BUILD)/$(2) -G Ninja -DQUORATE_WERROR=$(WERROR) -DQUORATE_LUA=OFF $(3) >/dev/null \
  && cmake --build $(BUILD)/$(2) -j $(JOBS)

sanitize: system
	$(call other_build,gcc,sanitize,-DQUORATE_TESTS=ON -DQUORATE_SANITIZE=address$(,)undefined)
	ctest --test-dir $(BUILD)/sanitize --output-on-failure -j $(JOBS)

# Debian's libzmq is not built with ThreadSanitizer; without these options it gives false reports.
tsan: system
	$(call other_build,clang-22,tsan,-DQUORATE_TESTS=ON -DQUORATE_SANITIZE=thread)
	TSAN_OPTIONS='ignore_noninstrumented_modules=1 halt_on_error=1 suppressions="$(CURDIR)/tests/tsan.suppressions"' \
	  ctest --test-dir $(BUILD)/tsan --output-on-failure --no-tests=ignore -L live

FUZZ_SECONDS ?= 60
fuzz: system
	$(call other_build,clang-22,fuzz,-DQUORATE_FUZZ=ON -DQUORATE_FUZZ_SECONDS=$(FUZZ_SECONDS))
	ctest --test-dir $(BUILD)/fuzz --output-on-failure --no-tests=ignore -L fuzz

# Each wheel is checked. That for Linux is also installed elsewhere, and run there.
SYSTEMS ?= linux windows macos sdist
wheel: SYSTEMS = linux
wheel wheels: $(STAMPS)/dev-tools $(page)
	@$(PACKAGES) packaging/packages.txt
	rm -rf dist
	CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(BIN)/python packaging/make_wheels.py $(BUILD) "$(call absolute,$(page))" $(SYSTEMS)
	$(BIN)/python bindings/python/check_wheel.py dist/*.whl
	$(if $(filter linux,$(SYSTEMS)),$(PYTHON) packaging/prove_wheel.py dist/*manylinux*.whl)

# After `make wheels`.
test-wine:
	packaging/wine-test dist/*win_amd64.whl --all

# From the last commit; with SDIST=dist/quorate-*.tar.gz from that file.
test-source:
	echo debootstrap | $(PACKAGES) -
	@mkdir -p "$$QUORATE_SOURCES"
	packaging/prove-source $(BUILD)/debian $(SDIST)

# The Lua module as a rock, built by LuaRocks into a tree of its own and run there.
rock: system
	@$(PACKAGES) packaging/packages.txt
	JOBS=$(JOBS) packaging/prove-rock $(BUILD)/rocks

clean:
	rm -rf $(BUILD) dist $(VENV) python/quorate/{*.so,quorate-node,include}

, := ,
