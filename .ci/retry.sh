# shellcheck shell=bash
# The retry rule of ./test, which sources this file and provides run_tests and list_tests.
#
# A busy machine can delay another process until a test times out. Tests of real processes have the trait
# Category=Processes, and only they are retried: once, with the same seed, and after everything else has finished.
# Nothing in a project is retried after a safety violation (tests/Support/Safety.cs), after a failure of any other
# test, or after a crash or a hang of the test process.

: "${logs:?}"
retried_max=3
# The lines for the closing summary.
retries=()

has_violations() { [ -n "$(ls -A "$logs/$1.violations")" ]; }

# Prints method names, without the arguments of a theory.
failed_tests() { sed -nE 's/^  Failed ([^ (]+).*/\1/p' "$1" | sort -u; }

filter_for() {
  local filter
  filter=$(printf '|FullyQualifiedName=%s' "$@")
  printf '%s' "${filter:1}"
}

# may_retry PROJECT TEST...: prints the reason if the answer is no.
may_retry() {
  local name=$1 unmarked
  shift
  if has_violations "$name"; then
    echo "not retried: a safety check failed in $name"
  elif [ $# -eq 0 ]; then
    echo "not retried: the failure in $name belongs to no test"
  elif [ $# -gt "$retried_max" ]; then
    echo "not retried: more than $retried_max tests failed in $name"
  else
    unmarked=$(comm -23 <(printf '%s\n' "$@" | sort -u) <(list_tests "$name" Category=Processes))
    if [ -z "$unmarked" ]; then return 0; fi
    echo "not retried, because it is not a test of real processes: ${unmarked//$'\n'/ }"
  fi
  return 1
}

show_failures() { sed -n '/^  Failed /,/^ *Stack Trace/p' "$1" | head -40; }

# Succeeds if every failed test of the project may be retried and then passes.
passes_on_retry() {
  local name=$1 log=$logs/$1.log tests
  if grep -qi 'test run \(was \)\?aborted' "$log"; then return 1; fi
  mapfile -t tests < <(failed_tests "$log")
  may_retry "$name" "${tests[@]}" || return 1
  if ! run_tests "$name" "$log.retry" --filter "$(filter_for "${tests[@]}")" || has_violations "$name" ||
    [ "$(count_of Passed "$log.retry")" -lt "$(count_of Failed "$log")" ]; then
    retries+=("${tests[@]/%/: the retry failed too}")
    return 1
  fi
  show_failures "$log"
  retries+=("${tests[@]/%/: it failed, and passed on its one retry}")
}
