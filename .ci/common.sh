# shellcheck shell=bash
# What the scripts of .ci share: their settings, and how they build and test.

# shellcheck source=.ci/phases.sh
source .ci/phases.sh
export CI=true JOBS=${JOBS:-2}
export CTEST_PARALLEL_LEVEL=$JOBS CMAKE_BUILD_PARALLEL_LEVEL=$JOBS
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=safe.directory GIT_CONFIG_VALUE_0="$PWD"
export QUORATE_TEST_INVARIANTS=1 # every simulated step checks the invariants of a built-in protocol
unset PYTHONDONTWRITEBYTECODE    # pip compiles nothing here, so each new process would compile all that it imports
# The public test data (CONTRIBUTING.md), where continuous integration has it.
[[ -n ${QUORATE_DATA:-} || ! -d ../shared/data ]] || export QUORATE_DATA=$PWD/../shared/data
# shellcheck disable=SC2034 # for the scripts' function `unread`
MANUAL="docs CHANGELOG.md CONTRIBUTING.md CITATION.cff .github"

packages() { echo "$@" | .ci/install-packages {,tests/}packages.txt -; } # packages NAME...: Debian's, beside those for building

configure() { # configure FOLDER COMPILER OPTION...: a development build with tests, without the Lua module
    local folder=build/$1 compiler=$2
    shift 2
    CC=$compiler cmake -S . -B "$folder" -G Ninja -DCMAKE_BUILD_TYPE=Dev -DQUORATE_WERROR=ON -DQUORATE_LUA=OFF \
        -DQUORATE_TESTS=ON "$@" >"$folder.log" 2>&1 || { cat "$folder.log"; return 1; }
}

# build_and_test FOLDER NAME...: builds these programs of ctest and no others, and runs them.
build_and_test() {
    local folder=build/$1 names
    shift
    names="$*"
    [[ $names != *test_live* ]] || set -- "$@" quorate-node # which those tests start
    .ci/stage "$folder" cmake --build "$folder" --target "$@"
    ctest --test-dir "$folder" --output-on-failure --no-tests=error -R "^(${names// /|})\$"
}

# programs FOLDER PATTERN [COSTLY]: the names of the C files that match, except test_COSTLY, a regular expression.
programs() { find "$1" -maxdepth 1 -name "$2.c" -printf '%f\n' | sed 's/\.c$//' | grep -Evx "test_(${3:-})" | sort; }

sanitized() { # sanitized FOLDER OPTION...: configures a build with clang, and with its linker, which is faster
    packages clang-22 libclang-rt-22-dev lld-22 llvm-22
    need clang-22
    configure "$1" clang-22 -DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld-22 "${@:2}"
}

# address_tests SECONDS PATTERN: under AddressSanitizer and UndefinedBehaviorSanitizer. Each fuzzer runs for SECONDS.
address_tests() {
    # The fuzzer follows branches alone: following each comparison too would make the tests several times slower.
    sanitized asan -DCMAKE_C_FLAGS=-fno-sanitize-coverage=trace-cmp,stack-depth,indirect-calls \
        -DQUORATE_FUZZ=ON -DQUORATE_FUZZ_SECONDS="${FUZZ_SECONDS:-$1}"
    local names
    mapfile -t names < <(programs tests/core "${@:2}" && programs tests/fuzz 'fuzz_*')
    UBSAN_OPTIONS=print_stacktrace=1 build_and_test asan "${names[@]}"
}

# thread_tests PATTERN [COSTLY]: under ThreadSanitizer. Debian's libzmq is not built with it, hence the first option.
thread_tests() {
    sanitized tsan -DQUORATE_SANITIZE=thread -DCMAKE_C_FLAGS_DEV="-O0 -g1 -DQRT_HASH_ONCE" # these tests mostly wait
    export TSAN_OPTIONS="ignore_noninstrumented_modules=1 halt_on_error=1 second_deadlock_stack=1"
    TSAN_OPTIONS+=" suppressions='$PWD/tests/tsan.suppressions'"
    local names
    mapfile -t names < <(programs tests/core "$@")
    build_and_test tsan "${names[@]}"
}

recorded_hash() { # recorded_hash FOLDER: of the Lua module that is built there
    LUA_PATH='lua/?.lua;lua/?/init.lua' LUA_CPATH="$1/lua/?.so" lua5.4 tests/scenarios/same_hash.lua |
        diff tests/scenarios/same_hash.txt -
}

# python_tests ARGUMENT...: runs pytest. Each of these tests must run.
python_tests() { whole .venv/bin/python -m pytest -q -n "$JOBS" --dist worksteal "$@"; }

browser_tools() {
    packages chromium libcairo2
    need chromium
    make python play browser-tools
}

# Every test of the pages and of the website, and one in a second browser.
page_tests() {
    browser_tools
    packages firefox-esr
    .venv/bin/python -m pip install -q 'jupyterlab>=4.7' marimo # for the widget of c.play()
    make site
    python_tests tests/python/pages tests/python/results/test_pictures.py
}

# Without these, some tests would be skipped.
public_data() {
    local name
    for name in etcd-raft hashing histories maelstrom transactions; do
        [[ -d ${QUORATE_DATA:-}/$name ]] || skip "QUORATE_DATA has no folder $name: see CONTRIBUTING.md"
    done
    packages etcd-server redis-server luajit
}

# other_python VERSION ARGUMENT...: runs pytest on that Python of conda-forge, with the package of the checkout.
other_python() {
    local version=$1 prefix=$PWD/build/python-$1
    shift
    # One call of micromamba at a time: they share a cache.
    [[ -x $prefix/bin/python ]] || flock build micromamba create -y -q -p "$prefix" -c conda-forge "python=$version" pip ||
        skip "conda-forge has no Python $version here"
    "$prefix/bin/python" -m pip install -q --no-compile --root-user-action ignore cffi cloudpickle shtab tqdm numpy pytest || return
    PYTHONPATH=$PWD/python "$prefix/bin/python" -m pytest -q -p no:cacheprovider --basetemp "$prefix/tmp" "$@"
}
