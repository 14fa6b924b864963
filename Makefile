# make demo       the Python package, then the demo
# make build      everything that use and tests need; afterwards .venv/bin/quorate works
# make quick      the tests that find most mistakes: style, recorded hashes, transcripts, short simulated tests
# make test       the C, Python and Lua tests; also one by one: test-c, test-python, test-lua
# make test-long  the same tests, with more seeds and larger searches
# make play       the page of `quorate play`, which that command otherwise builds when it is first used
# make browser-tools  Playwright, for the tests of pages
# make site       README.md and docs/ as a website: build/site/index.html
# make lessons    runs the notebooks of examples/course, and stores their outputs
# make bench      the simulator's speed, in a build that is optimised like a wheel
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

# Debian's own Python, so that python3-dev and python3-venv from packages.txt belong to it.
PYTHON ?= $(shell test -x /usr/bin/python3 && echo /usr/bin/python3 || echo python3)
JOBS ?= $(shell nproc)
# Continuous integration sets CI; others may have a newer compiler with newer warnings.
WERROR ?= $(if $(CI),ON,OFF)

VENV ?= .venv
BUILD ?= build
BIN := $(VENV)/bin
DEV := $(BUILD)/dev
STAMPS := $(BUILD)/stamps
configured := $(STAMPS)/configured-$(WERROR)
# From PyPI: the extension needs a newer CMake than Debian 12 has.
CMAKE ?= $(BIN)/cmake
CTEST ?= $(BIN)/ctest
# Python compiles the few modules that are imported; pip would compile all, which takes most of its time.
INSTALL := $(BIN)/python -m pip install -q --disable-pip-version-check --no-compile
# The archives of the libraries that the page and the wheels compile themselves.
export QUORATE_SOURCES ?= $(abspath $(BUILD)/sources)
unexport PYTHONDONTWRITEBYTECODE

.PHONY: demo build quick test test-long test-c test-python test-lua play site lessons bench hostile lint format sanitize \
  tsan fuzz wheel wheels test-wine test-source rock clean system python libraries c browser-tools

# pip uses one processor at most, so it works beside the compiler.
build: $(configured)
	@$(MAKE) --no-print-directory -s $(STAMPS)/test-tools & tools=$$!; \
	$(MAKE) --no-print-directory c || { wait; exit 1; }; wait $$tools

demo: python
	$(BIN)/quorate demo

lessons: python $(STAMPS)/test-tools
	$(BIN)/python examples/course/store_outputs.py

# --- System packages and the virtual environment ----------------------------------------------------------------

system: $(STAMPS)/system
$(STAMPS)/system: packages.txt .ci/install-packages
	.ci/install-packages packages.txt
	@mkdir -p $(@D) && touch $@

# pip installs the package's metadata, its command and a path to python/. It compiles nothing.
editable = $(INSTALL) --no-build-isolation \
  $(addprefix --config-settings=,wheel.cmake=false wheel.platlib=true editable.mode=inplace) -e

$(STAMPS)/venv: $(STAMPS)/system pyproject.toml
	@echo "== a virtual environment in $(VENV), with what building needs"
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 10) and "Quorate needs Python 3.10 or newer, \
	this is " + sys.version.split()[0] + "; name another one: make PYTHON=...")'
	test -x $(BIN)/python || $(PYTHON) -m venv $(VENV)
	$(INSTALL) 'scikit-build-core>=0.11' 'cffi>=1.17' 'cmake>=3.26'
	$(editable) .
	@touch $@

$(STAMPS)/test-tools: $(STAMPS)/venv
	@echo "== the Python packages that the tests need"
	$(editable) '.[test]'
	@touch $@

# Tests of pages are skipped without it. It downloads no browser: they use the system's Chromium.
browser-tools: $(STAMPS)/browser-tools
$(STAMPS)/browser-tools: $(STAMPS)/test-tools
	$(editable) '.[browser]'
	@touch $@

$(STAMPS)/dev-tools: $(STAMPS)/test-tools
	$(editable) '.[dev]'
	@touch $@

# --- The core, its bindings and the C tests ---------------------------------------------------------------------

$(configured): $(STAMPS)/venv Makefile
	$(CMAKE) -S . -B $(DEV) -G Ninja -DCMAKE_BUILD_TYPE=Dev -DQUORATE_WERROR=$(WERROR) -DQUORATE_TESTS=ON \
	  -DQUORATE_STATIC=ON -DQUORATE_LUA=ON -DQUORATE_PYTHON=ON -DPython_EXECUTABLE=$(abspath $(BIN)/python) \
	  -DQUORATE_PLAY=OFF -DQUORATE_PLAY_LATER=ON -DQUORATE_SOURCES=$(QUORATE_SOURCES) >$(STAMPS)/configure.log || { cat $(STAMPS)/configure.log; exit 1; }
	@rm -f $(STAMPS)/configured-*; touch $@

compile = $(CMAKE) --build $(DEV) -j $(JOBS) --target

page := $(abspath $(DEV)/play.html)
page_sources := $(shell find bindings/play core/src core/include -type f -not -name '*.pyc' 2>/dev/null)

# What the commands need, so that the first look does not wait for tests. A page that is older than its sources would
# give other hashes than the library: it goes, and is built again when it is needed.
python: $(configured)
	@echo "== the core, the Python extension and the Lua module"
	$(compile) _quorate quorate-node quorate_lua
	@$(CMAKE) --install $(DEV) --component python --prefix python >/dev/null
	@$(CMAKE) --install $(DEV) --component lua --prefix $(VENV) >/dev/null
	@$(BIN)/python -m compileall -q python/quorate
	@[[ ! -e $(page) || -z $$(find $(page_sources) -newer $(page)) ]] || rm $(page)

libraries: python
	@echo "== the C library"
	$(compile) quorate quorate_static

c: libraries
	@echo "== the C tests"
	$(compile) all

# --- The page of `quorate play` ---------------------------------------------------------------------------------

$(STAMPS)/page-tools: $(STAMPS)/venv
	@echo "== a compiler for WebAssembly, from PyPI"
	$(INSTALL) $$(grep -Eo '\<(ziglang|zopfli)>=[^"]*' pyproject.toml)
	@touch $@

$(page): $(page_sources) | $(configured) $(STAMPS)/page-tools
	@echo "== the core as WebAssembly"
	CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(compile) play
	@touch $@

play: $(page)

# --- The docs as a website --------------------------------------------------------------------------------------

$(STAMPS)/site-tools: $(STAMPS)/venv
	$(INSTALL) 'furo>=2024.8' 'myst-parser>=4'
	@touch $@

# Pages of protocols link to runs in the page of `quorate play`. Without that page, the site has no such links.
site: $(STAMPS)/site-tools
	@rm -rf $(BUILD)/site
	@if $(MAKE) --no-print-directory -s $(page); then play='-D html_extra_path=$(page)'; else play=; \
	  echo "== the site is built without the page of \`quorate play\`, which cannot be built here; see above"; fi; \
	$(BIN)/sphinx-build -qEW -c docs -d $(BUILD)/doctrees $$play . $(BUILD)/site
	@cp $(BUILD)/site/README.html $(BUILD)/site/index.html
	@echo "== the docs as a website: $(BUILD)/site/index.html"

# --- Tests ----------------------------------------------------------------------------------------------------

# $(call run_c,OPTIONS), $(call run_python,OPTIONS), $(call run_lua,FILES)
run_c = $(CTEST) --test-dir $(DEV) --output-on-failure --no-tests=error $(1)
run_python = QUORATE_BUILD=$(abspath $(DEV)) $(BIN)/python -m pytest -q --dist worksteal $(1)
# The Lua files from the source, the module from the build, LuaUnit from Debian.
run_lua = printf '%s\n' $(1) | LUA_PATH='lua/?.lua;lua/?/init.lua;tests/lua/?.lua;;' LUA_CPATH='$(DEV)/lua/?.so;;' \
  xargs -P $(JOBS) -I FILE bash -c 'output=$$(lua5.4 FILE 2>&1) && echo "passed: FILE" \
    || { printf "%s\nFAILED: FILE\n" "$$output"; exit 1; }'

# The first time, each worker would compile the tests and all that they import. The real run reports any error.
compile_python_tests = [[ -e $(STAMPS)/collected ]] || { $(call run_python,--collect-only) &>$(STAMPS)/collected || true; }

# Runs the three languages' tests at once, so that no processor is idle while a test waits. Fails at the end if any did.
# Job control keeps Ctrl-C from being ignored in the background, which tests of interrupts need.
define run_all
@failed=; set -m; \
$(call run_c,-j $(JOBS) $(1)) >$(BUILD)/test-c.log 2>&1 </dev/null & c=$$!; \
($(call run_lua,$(3))) >$(BUILD)/test-lua.log 2>&1 </dev/null & lua=$$!; \
set +m; trap 'kill -- -$$c -$$lua 2>/dev/null; exit 130' INT TERM HUP; \
echo "== Python tests, with the C and Lua tests beside them"; $(compile_python_tests); \
$(call run_python,$(2)) || failed+=" Python"; \
echo "== C tests"; wait $$c || failed+=" C"; cat $(BUILD)/test-c.log; \
echo "== Lua tests"; wait $$lua || failed+=" Lua"; cat $(BUILD)/test-lua.log; \
[[ -z $$failed ]] || { echo "== FAILED:$$failed"; exit 1; }; echo "== all tests have passed"
endef

c_tests := $(wildcard tests/core/test_*.c)
lua_tests := $(wildcard tests/lua/test_*.lua)
# More workers than processors: tests of live clusters spend half of their time waiting.
WORKERS ?= $(shell echo $$(($(JOBS) * 2)))

test: build
	$(call run_all,,-n $(WORKERS),$(lua_tests))

test-long: export QUORATE_LONG = 1
test-long: test

test-c: c
	$(call run_c,-j $(WORKERS))

test-python: build
	$(call run_python,-n $(WORKERS))

test-lua: libraries
	@$(call run_lua,$(lua_tests))

# A C or Lua file is quick unless it is named test_live* or says "Not in `make quick`". Python: tests/conftest.py.
quick_of = $(shell grep -L 'Not in `make quick`' $(filter-out $(dir $(firstword $(1)))test_live%,$(1)))
quick_c = $(basename $(notdir $(call quick_of,$(c_tests))))

quick: libraries $(STAMPS)/test-tools
	@$(compile) $(quick_c)
	$(call run_all,-R '^($(subst $() ,|,$(quick_c)))$$',-n $(JOBS) --quick -rfE,$(call quick_of,$(lua_tests)))

# A long storm of random frames from a peer with an allowed key; the tests have a short one.
HOSTILE_FRAMES ?= 10000000
hostile: c
	QUORATE_HOSTILE_FRAMES=$(HOSTILE_FRAMES) $(DEV)/tests/test_live_hostile

# The package as `pip install .` builds it, with link-time optimisation, in a folder of its own.
# -S hides the package in .venv, which would be found first.
bench: $(STAMPS)/venv
	@echo "== an optimised build in $(BUILD)/bench: silent, and some minutes the first time"
	CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(INSTALL) --no-build-isolation --upgrade --target $(BUILD)/bench/site \
	  --config-settings=build-dir=$(BUILD)/bench/cmake --config-settings=cmake.define.QUORATE_LTO=ON \
	  --config-settings=cmake.define.QUORATE_PLAY=OFF --config-settings=cmake.define.QUORATE_LUA=OFF .
	PYTHONPATH=$(BUILD)/bench/site $(BIN)/python -S -m quorate bench sim

# --- Style ----------------------------------------------------------------------------------------------------

c_files = $(shell find core tests bindings bench examples -name '*.[ch]' 2>/dev/null)
lua_files = $(shell find lua bindings tests examples -name '*.lua' 2>/dev/null)
# New files count too. A shell file is named *.sh, or names a shell in its first line.
project_files = git ls-files --cached --others --exclude-standard
js_files = $(wildcard $(shell $(project_files) '*.js' '*.[cm]js'))
shell_files = $(shell awk 'FILENAME ~ /\.(ba)?sh$$/ || /^.!.*[\/ ](ba|da)?sh( |$$)/ { print FILENAME } { nextfile }' \
  $(wildcard $(shell $(project_files))))

# From npm: Debian's ESLint is too old for the pages' JavaScript.
ESLINT := $(abspath $(BUILD)/eslint)
$(STAMPS)/eslint: $(STAMPS)/system
	command -v npm >/dev/null || echo npm | .ci/install-packages -
	npm install --silent --no-audit --no-fund --ignore-scripts --prefix $(ESLINT) eslint@9 @eslint/js@9 globals@16
	@touch $@

# Every linter has its say before the first failure ends it.
lint: $(STAMPS)/dev-tools $(STAMPS)/eslint
	.ci/install-packages .ci/packages.txt
	@failed=0; try() { echo "== $${1##*/}"; "$$@" || failed=1; }; \
	try $(BIN)/ruff check -q .; \
	try $(BIN)/mypy; \
	try clang-format --dry-run --Werror $(c_files); \
	[[ -z "$(lua_files)" ]] || try luacheck -q $(lua_files); \
	try shellcheck -x $(shell_files); \
	NODE_PATH=$(ESLINT)/node_modules try $(ESLINT)/node_modules/.bin/eslint $(js_files); \
	exit $$failed

format: $(STAMPS)/dev-tools
	$(BIN)/ruff check -q --fix .
	clang-format -i $(c_files)

# --- Other builds ---------------------------------------------------------------------------------------------

other_build = CC=$(1) cmake -S . -B $(BUILD)/$(2) -G Ninja -DQUORATE_WERROR=$(WERROR) -DQUORATE_LUA=OFF $(3) >/dev/null \
  && cmake --build $(BUILD)/$(2) -j $(JOBS)

sanitize: system
	$(call other_build,gcc,sanitize,-DQUORATE_TESTS=ON -DQUORATE_SANITIZE=address$(,)undefined)
	ctest --test-dir $(BUILD)/sanitize --output-on-failure -j $(JOBS)

# Debian's libzmq is not built with ThreadSanitizer; without these options it gives false reports.
tsan: system
	$(call other_build,clang,tsan,-DQUORATE_TESTS=ON -DQUORATE_SANITIZE=thread)
	TSAN_OPTIONS='ignore_noninstrumented_modules=1 halt_on_error=1 suppressions=$(CURDIR)/tests/tsan.suppressions' \
	  setarch -R ctest --test-dir $(BUILD)/tsan --output-on-failure --no-tests=ignore -L live

FUZZ_SECONDS ?= 60
fuzz: system
	$(call other_build,clang,fuzz,-DQUORATE_FUZZ=ON -DQUORATE_FUZZ_SECONDS=$(FUZZ_SECONDS))
	ctest --test-dir $(BUILD)/fuzz --output-on-failure --no-tests=ignore -L fuzz

# Each wheel is checked. That for Linux is also installed elsewhere, and run there.
SYSTEMS ?= linux windows macos sdist
wheel: SYSTEMS = linux
wheel wheels: $(STAMPS)/dev-tools $(page)
	.ci/install-packages packaging/packages.txt
	rm -rf dist
	CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) $(BIN)/python packaging/make_wheels.py $(BUILD) $(page) $(SYSTEMS)
	$(BIN)/python bindings/python/check_wheel.py dist/*.whl
	$(if $(filter linux,$(SYSTEMS)),$(PYTHON) packaging/prove_wheel.py dist/*manylinux*.whl)

# After `make wheels`.
test-wine:
	packaging/wine-test dist/*win_amd64.whl --all

# From the last commit; with SDIST=dist/quorate-*.tar.gz from that file.
test-source:
	echo debootstrap | .ci/install-packages -
	@mkdir -p $(QUORATE_SOURCES)
	packaging/prove-source $(BUILD)/debian $(SDIST)

# The Lua module as a rock, built by LuaRocks into a tree of its own and run there.
rock: system
	.ci/install-packages packaging/packages.txt
	JOBS=$(JOBS) packaging/prove-rock $(BUILD)/rocks

clean:
	rm -rf $(BUILD) dist $(VENV) python/quorate/_quorate*.so python/quorate/quorate-node

, := ,
