# shellcheck shell=bash
# What `.ci/run` and `.ci/full` share: it runs the steps of `.ci/step`, each under a timeout, and prints
# a summary at the exit.
#
# A timeout is at least five times the step's usual length, so only a hang reaches it. A failed step
# does not stop the run, unless later steps depend on it. The last line is 'N passed, N failed'. It
# counts tests, and a step that fails without a failed test adds one failure.

readonly MAX_RETRIED_FILES=5
readonly TIMEOUT_STATUS=124

cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
if ((EUID != 0)); then
  echo 'Run this as root: it installs packages, switches users and creates namespaces.' >&2
  exit 1
fi

export CI=true NO_COLOR=1 DEBIAN_FRONTEND=noninteractive
export npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false
CI_SCRATCH=$(mktemp -d) || exit 1
chmod 755 "$CI_SCRATCH" # for the run as another user
export CI_SCRATCH CI_TEST_LOG="$CI_SCRATCH/tests.jsonl"
export REDIS_6_SERVER=${REDIS_6_SERVER:-$CI_SCRATCH/redis-6.2/bin/redis-server}
export REDIS_7_2_SERVER=${REDIS_7_2_SERVER:-$CI_SCRATCH/redis-7.2/bin/redis-server}
export REDIS_7_4_SERVER=${REDIS_7_4_SERVER:-$CI_SCRATCH/redis-7.4/bin/redis-server}
export REDIS_8_6_SERVER=${REDIS_8_6_SERVER:-$CI_SCRATCH/redis-8.6/bin/redis-server}
export VALKEY_9_0_SERVER=${VALKEY_9_0_SERVER:-$CI_SCRATCH/valkey-9.0/bin/valkey-server}
export REDIS_8_SERVER=${REDIS_8_SERVER:-$CI_SCRATCH/redis-server/bin/redis-server}
export VALKEY_SERVER=${VALKEY_SERVER:-$CI_SCRATCH/valkey-server/bin/valkey-server}

passed=0
failed=0
timings=''
failures=''
flaky=''
step_pid=''
is_optional=0
# The exit status and the result line of the latest step.
status=0
result=''

finish() {
  local code=$?
  [[ -n $step_pid ]] && kill -TERM "$step_pid" && wait "$step_pid"
  rm -rf "$CI_SCRATCH"
  printf '\n=== steps\n%s' "$timings"
  [[ -n $flaky ]] && printf '\n=== flaky tests\n%s' "$flaky"
  [[ -n $failures ]] && printf '\n=== failures\n%s' "$failures"
  if ((code != 0 && failed == 0)); then failed=1; fi
  printf '\nTotal time: %d s\n%d passed, %d failed\n' "$SECONDS" "$passed" "$failed"
  exit $((failed > 0))
}
trap finish EXIT
trap 'echo "Stopped by a signal."; exit 1' INT TERM

# execute <title> <minutes> <function of .ci/step> [argument ...]: sets `status` and `result`.
execute() {
  local title=$1 minutes=$2 began=$SECONDS outcome
  shift 2
  printf '\n=== %s\n' "$title"
  # In the background, because bash runs a trap only after its foreground command has ended.
  timeout "${minutes}m" .ci/step "$@" </dev/null &
  step_pid=$!
  wait "$step_pid"
  status=$?
  # `timeout` leads a process group, which holds whatever the step has left running.
  kill -KILL -- "-$step_pid" 2>/dev/null
  step_pid=''
  case $status in
    0) outcome=ok ;;
    "$TIMEOUT_STATUS") outcome="TIMED OUT at its limit of $minutes minutes" ;;
    *) outcome="FAILED with status $status" ;;
  esac
  result="--- $title: $outcome, $((SECONDS - began)) s"
  echo "$result"
  timings+="$result"$'\n'
  return "$status"
}

# step <title> <minutes> <function> [argument ...]
step() {
  execute "$@" && return
  failed=$((failed + 1))
  failures+="$result"$'\n'
  return 1
}

# test_step <title> <minutes> <function> [argument ...]: a step that runs vitest.
test_step() {
  local passed_tests failed_tests
  # The other user writes to it too.
  install -m 666 /dev/null "$CI_TEST_LOG"
  execute "$@"
  read -r passed_tests failed_tests < <(test_results counts)
  passed=$((passed + passed_tests))
  ((status == 0 && (passed_tests > 0 || is_optional) && failed_tests == 0)) && return
  failed=$((failed + (failed_tests > 0 ? failed_tests : 1)))
  failures+="$result"$'\n'"$(test_results failures)"$'\n'
  return 1
}

# A `test_step` that passes even if all its tests are skipped. The summary gives the reasons.
optional_test_step() {
  local is_optional=1 reasons
  test_step "$@"
  reasons=$(test_results skip-reasons)
  timings+=${reasons:+$reasons$'\n'}
}

test_results() {
  node .ci/test-results.mjs "$@"
}

install_everything() {
  step 'Debian packages' 15 debian_packages || exit 1
  step 'Redis 8.8' 10 conda_package redis-server=8.8 "$REDIS_8_SERVER"
  step 'Valkey 9.1' 10 conda_package valkey-server=9.1 "$VALKEY_SERVER"
  step 'npm packages and build' 10 npm_packages || exit 1
}

static_checks() {
  step 'lint (Biome, ShellCheck, Flake8)' 5 lint
  step 'types' 5 npm_script typecheck
  step 'import rules (dependency-cruiser)' 5 npm_script deps
  step 'unused code (knip)' 5 npm_script knip
}

# default_suite <test or test:slow>
default_suite() {
  failed_before_suite=$failed
  failures_before_suite=$failures
  test_step "npm run $1" 40 default_suite "$1"
}

# Follows a failed `default_suite`, and replaces its failures with those that happen again.
retry_failed_files() {
  local files file first_log="$CI_SCRATCH/first-run.jsonl"
  ((status == TIMEOUT_STATUS)) && return
  mapfile -t files < <(test_results failed-files)
  ((${#files[@]} > 0 && ${#files[@]} <= MAX_RETRIED_FILES)) || return 0
  failed=$failed_before_suite
  failures=$failures_before_suite
  mv "$CI_TEST_LOG" "$first_log"
  for file in "${files[@]}"; do
    passed=$((passed - $(CI_TEST_LOG=$first_log test_results counts "$file" | cut -d ' ' -f 1)))
    test_step "$file, again and alone" 10 default_suite test "$file" || continue
    flaky+="FLAKY $file"$'\n'"$(CI_TEST_LOG=$first_log test_results failures "$file")"$'\n'
  done
}

packed_install() {
  step 'packed install' 10 packed_install
}
