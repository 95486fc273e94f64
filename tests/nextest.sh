# shellcheck shell=bash
# Test runs with cargo-nextest, and the repetition of failed tests. Sourced by ./test, which sets
# WORKSPACE.
#
# On a busy machine, a correct program can miss a test's time limit. So a failed test is repeated
# alone, and counts if it then passes twice. The seeds stay the same, so a failure that does not
# depend on time comes again.

# More failures than this are not bad luck. The profile `short` stops at the next one.
MOST_REPEATED=10
# Printed by tests/system/world/safety.rs when a scene ends, also after another failure, and by the
# tests that look for other things than addresses. The second pattern is a test's own assertion
# about a part of a scene that otherwise allows an overlap.
TWO_OWNERS='TWO OWNERS|HoldingStats \{ both: [1-9]'
# In the tests of replication, every failure except a timeout may be lost data. So may a timeout
# while waiting for a file's content.
DATA_TESTS='^latido-sync |^latido::system (sync|storage|copiers|machines::drbd)::|::uploads_survive_'
TIMEOUT='timed out after|test timeout'
FILE_CONTENT=' to be (Some|None)|the same files on both nodes'

# The tests that passed only when they were repeated, each with its first failure.
repeated=()

report_of() { echo "target/nextest/$1/junit.xml"; }

# Prints "BINARY NAME" for each failed test in a report.
failed_tests() {
    awk -F'"' '/^ *<testcase / { test = $4 " " $2 } /^ *<(failure|error)[ >]/ { print test }' "$1"
}

# Prints what a report contains about the test "BINARY NAME".
output_of() {
    awk -F'"' -v test="$2" '/^ *<testcase / { is_wanted = ($4 " " $2 == test) } is_wanted' "$1" \
        | sed "s/&quot;/\"/g; s/&apos;/'/g; s/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g"
}

# Reduces that output to one line: the first panic, or else the kind of failure.
message() {
    awk '
        /^ *<(failure|error)[ >]/ && match($0, / type="[^"]*/) { kind = substr($0, RSTART + 7, RLENGTH - 7) }
        /^(stack backtrace:|note: run with)/ { lines = 0 }
        lines-- > 0 { panic = panic " " $0 }
        /<system-(out|err)>/ { is_output = 1 }
        is_output && !panic && sub(/.* panicked at /, "") { panic = $0; lines = 3 }
        END { print substr(panic ? panic : kind, 1, 300) }' <<<"$1"
}

# Prints why a test with this output must not be repeated, or nothing.
why_final() {
    local test=$1 output=$2 text
    text=$(message "$output")
    if grep -qE "$TWO_OWNERS" <<<"$output"; then
        echo "two owners"
    elif [[ $test =~ $DATA_TESTS ]] && [[ ! $text =~ $TIMEOUT || $text =~ $FILE_CONTENT ]]; then
        echo "data may be lost"
    fi
}

# Runs the test "BINARY NAME". The other arguments are for cargo-nextest.
run_alone() {
    cargo nextest run "${WORKSPACE[@]}" --profile alone "${@:2}" -E "binary_id(=${1% *}) & test(=${1#* })"
}

# Lists the failed tests of a report with their messages, and exits.
refuse() {
    local report=$1 why=$2 test output final
    local -a tests=("${@:3:MOST_REPEATED}")
    printf '\n./test: %s\n' "$why"
    for test in "${tests[@]}"; do
        output=$(output_of "$report" "$test")
        final=$(why_final "$test" "$output")
        printf 'FAILED%s: %s\n    %s\n' "${final:+ ($final)}" "$test" "$(message "$output")"
    done
    echo "The whole output is in $report. To repeat:"
    echo "    ${LATIDO_PUBLISHED:+LATIDO_PUBLISHED=1 }PROPTEST_RNG_SEED=$PROPTEST_RNG_SEED ./test ${tests[*]#* }"
    exit 1
} >&2

# Exits unless each failed test of a report may be repeated, and then passes twice. The other
# arguments are for cargo-nextest.
repeat_failed() {
    local report=$1 test round
    local -a failed final=()
    mapfile -t failed < <(failed_tests "$report")
    [[ ${#failed[@]} -gt 0 ]] || fail "cargo-nextest failed, but $report names no failed test"
    for test in "${failed[@]}"; do
        [[ -z $(why_final "$test" "$(output_of "$report" "$test")") ]] || final+=("$test")
    done
    [[ ${#final[@]} -eq 0 ]] \
        || refuse "$report" "${#failed[@]} failed, and these are never repeated" "${final[@]}"
    [[ ${#failed[@]} -le $MOST_REPEATED ]] \
        || refuse "$report" "${#failed[@]} tests failed, too many to repeat. The first ones:" "${failed[@]}"
    for test in "${failed[@]}"; do
        for round in 1 2; do
            say "Repeating $test alone, $round of 2"
            run_alone "$test" "${@:2}" \
                || refuse "$report" "${test#* } also failed alone ($(report_of alone))" "${failed[@]}"
        done
        repeated+=("$test: $(message "$(output_of "$report" "$test")")")
    done
}

# Runs the tests that match a filter, lists the slowest, and exits if any has failed for good.
# .config/nextest.toml says which of them may run together. Never pass --no-capture: failures are
# judged by the output in the report.
nextest() {
    local status=0 report log
    report=$(report_of "${NEXTEST_PROFILE:-default}")
    log=${report%/*}/log
    rm -f "$report"
    mkdir -p "${report%/*}"
    cargo nextest run "${WORKSPACE[@]}" "${@:2}" -E "$1" 2>&1 | tee "$log" || status=$?
    # 100 means that tests have failed.
    [[ $status == @(0|100) ]] || fail "cargo-nextest could not run the tests: see the error above"
    echo "The slowest tests (all: $report):"
    sed -n 's/^ *<testcase name="\([^"]*\)".* time="\([0-9]*\).*/\2 \1/p' "$report" | sort -rn \
        | awk 'NR <= 5 { printf "%6d s  %s\n", $1, $2 }'
    [[ $status -ne 0 ]] || return 0
    repeat_failed "$report" "${@:2}"
    # The report omits the tests that were never started.
    ! grep -aE 'tests? (was|were) not run due to' "$log" || fail "the run was interrupted"
}
