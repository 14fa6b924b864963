# shellcheck shell=bash
# Runs the phases of the scripts in .ci. Such a script defines a function phase_NAME for each phase, lists the names
# in PHASES, and calls run_phases "$@". Without arguments, all phases run. A failure does not end the script, so one run
# tells all. With MAY_SKIP=no, a skipped phase makes the script fail.
#
# The phases that BESIDE lists run one after another in the background, beside the phases that come after the first of
# them. Their output is shown at the end.
#
# With PASSED=FOLDER, a phase that has passed is noted there under the hash of its inputs, and does not run again until
# they change. Its inputs are all files of the commit, except the paths that the script's function `unread NAME` prints,
# and except the dates of the changelog's headings.

: "${LOGS:=build/ci}"   # NAME.log for each phase
: "${HANGS:=3600}"      # seconds: no phase takes so long, on however slow a machine, unless something waits for ever

# Ends the phase as skipped. A program that a phase calls does the same: it prints that line, and ends with 77.
skip() {
    echo "skipped: $*"
    exit 77
}

need() { # need PROGRAM...
    local program
    for program; do command -v "$program" >/dev/null || skip "there is no $program here"; done
}

# whole COMMAND...: runs pytest, which succeeds also if it has skipped tests. Here that makes the phase a skipped one.
whole() {
    local output=$LOGS/pytest.log reason
    "$@" | tee "$output"
    reason=$(sed -n 's/^SKIPPED \[[0-9]*\] //p' "$output" | paste -sd ';')
    [[ -z $reason ]] || skip "$reason"
}

# Runs a phase in a shell of its own, so that the first command that fails ends it. The phase writes to a file: a process
# that it leaves behind would keep a pipe open.
run_phase() { # run_phase NAME LOG
    : >"$2"
    LOGS=$LOGS timeout --kill-after=10 "$HANGS" bash -euo pipefail -c "$(declare -f); phase_$1" </dev/null >>"$2" 2>&1 &
    local phase=$!
    trap 'kill $phase; exit 130' INT TERM
    tail -n +1 -f -s 0.05 --pid=$phase "$2" &
    wait $! # unlike a command in the foreground, it lets the trap run at once
    trap - INT TERM
    wait $phase
}

result_of() { # result_of CODE LOG
    local reason
    reason=$(grep -a '^skipped: ' "$2" | tail -n 1)
    case $1 in
    0) echo ok ;;
    77) echo "${reason:-FAILED: 77}" ;;
    124 | 137) echo "FAILED: killed, or more than $HANGS s" ;;
    *) echo "FAILED: $1" ;;
    esac
}

# The tests that pytest, ctest and the Lua runner name as failed, and the last lines.
failures_in() { # failures_in LOG
    {
        grep -aE '^(FAILED|ERROR)[ :]|^\s+[0-9]+ - \S+ \(' "$1" | tail -n 20
        tail -n 10 "$1"
    } | awk '!seen[$0]++' | cut -c 1-200 | sed 's/^/    /'
}

# Prints nothing if an input is not committed: some phases read the commit, and others the working tree.
inputs_of() { # inputs_of NAME
    local path paths=(.) changes
    for path in $(unread "$1"); do paths+=(":(exclude,glob)$path" ":(exclude,glob)$path/**"); done
    changes=$(git status --porcelain --untracked-files=all -- "${paths[@]}") && [[ -z $changes ]] || return 0
    {
        git ls-files --stage -- "${paths[@]}" ':(exclude)CHANGELOG.md'
        ! git ls-files -- "${paths[@]}" | grep -x CHANGELOG.md || sed -E 's/^(## \S+) - .*/\1/' CHANGELOG.md
        env | grep -E '^(QUORATE_\w*|PYTEST_ADDOPTS|SELECT|RELEASES|FUZZ_SECONDS)=' | sort # they change what runs
    } | git hash-object --stdin
}

# Runs a phase, and leaves its exit code and its seconds in NAME.result.
timed_phase() { # timed_phase NAME
    local started=$SECONDS code=0 inputs=
    printf '\n=== %s\n' "$1"
    [[ -z ${PASSED:-} ]] || inputs=$(inputs_of "$1")
    if [[ -n $inputs && -e $PASSED/$1/$inputs ]]; then
        echo "It has passed with these inputs. To run it again, remove $PASSED/$1"
        cp "$PASSED/$1/$inputs" "$LOGS/$1.result"
        return
    fi
    run_phase "$1" "$LOGS/$1.log" || code=$?
    echo "$code $((SECONDS - started))" >"$LOGS/$1.result"
    if [[ -n $inputs && $code == 0 && $inputs == "$(inputs_of "$1")" ]]; then
        install -D -m 644 "$LOGS/$1.result" "$PASSED/$1/$inputs"
    fi
}

summary() { # summary NAME...: fails if one of these phases has failed
    local name code seconds result failures=() results=() status=0
    for name; do
        read -r code seconds <"$LOGS/$name.result" || code=1 seconds=0
        result=$(result_of "$code" "$LOGS/$name.log")
        case $result in
        FAILED*) status=1 failures+=("--- $name has failed; all of it is in $LOGS/$name.log" "$(failures_in "$LOGS/$name.log")") ;;
        skipped*) [[ ${MAY_SKIP:-yes} == yes ]] || status=1 result+=" (FAILED: no phase may be skipped)" ;;
        esac
        results+=("$(printf '%5d s  %-16s %s' "$seconds" "$name" "$result")")
    done
    printf '%s\n' "" "=== summary" "${failures[@]}" "${results[@]}"
    printf '%5d s  altogether\n' "$SECONDS"
    return $status
}

run_phases() { # run_phases [NAME...]
    local name other beside=() lane=
    (($#)) || set -- "${PHASES[@]}"
    for name; do
        [[ " ${PHASES[*]} " == *" $name "* ]] || { echo "There is no phase $name. Name some of: ${PHASES[*]}" >&2; return 2; }
        [[ " ${BESIDE[*]-} " != *" $name "* ]] || beside+=("$name")
    done
    ((${#beside[@]} < $#)) || beside=() # nothing would run beside them
    mkdir -p "$LOGS"
    rm -f "$LOGS"/*.result
    for name; do
        if [[ " ${beside[*]} " != *" $name "* ]]; then
            timed_phase "$name"
        elif [[ -z $lane ]]; then
            (for other in "${beside[@]}"; do timed_phase "$other"; done) >"$LOGS/beside.log" &
            lane=$!
            # shellcheck disable=SC2064 # the number is meant as it is now
            trap "kill $lane 2>/dev/null" EXIT
        fi
    done
    [[ -z $lane ]] || { wait "$lane"; trap - EXIT; cat "$LOGS/beside.log"; }
    summary "$@"
}

fresh_seed() { echo $((RANDOM << 15 | RANDOM)); }

# The first of PHASES if it has had at most half of the time, unless it has just failed. Otherwise the next of the others.
next_turn() { # next_turn JOURNAL
    awk -v names="${PHASES[*]}" '
        BEGIN { count = split(names, name); for (i in name) place[name[i]] = i + 0; last = count }
        $4 == name[1] { owed -= $6 + 1; failed = $5 != 0; next }
        { owed += $6 + 1; failed = 0; if ($4 in place) last = place[$4] }
        END { print name[(owed >= 0 && !failed) ? 1 : (last < count) ? last + 1 : 2] }' "$1"
}

# Runs phases until the time is over, each with a fresh SEED, and lists those that have not passed. Each turn that has ended
# adds a line to turns.txt: time, commit, seed, phase, exit code, seconds. The next call continues from there.
take_turns() { # take_turns SECONDS
    local end=$((SECONDS + $1)) logs=$LOGS LOGS name code seconds commit turns=() findings=()
    mkdir -p "$logs" && touch "$logs/turns.txt"
    while ((SECONDS < end)); do
        name=$(next_turn "$logs/turns.txt") SEED=$(fresh_seed) commit=$(git describe --always --dirty) || commit=unknown
        export SEED
        LOGS=$logs/$SEED
        mkdir -p "$LOGS"
        printf '\nSEED=%s' "$SEED"
        timed_phase "$name"
        read -r code seconds <"$LOGS/$name.result"
        echo "$(date -u +%FT%TZ) $commit $SEED $name $code $seconds" >>"$logs/turns.txt"
        turns+=("$(printf '%5d s  %-16s %s, SEED=%s' "$seconds" "$name" "$(result_of "$code" "$LOGS/$name.log")" "$SEED")")
        ((code == 0)) || findings+=("--- SEED=$SEED $0 $name; all of it is in $LOGS/$name.log" "$(failures_in "$LOGS/$name.log")")
    done
    printf '%s\n' "" "=== summary" "${findings[@]}" "${turns[@]}" "findings: $((${#findings[@]} / 2))"
    ((${#findings[@]} == 0))
}
