# shellcheck shell=bash disable=SC2154 # the script sets `work`
# Prints a line for each check of a shell script, and the counts that .ci/run reads. report.py does that for Python.
#
#   check "a put succeeds" OK "$(etcdctl put key value)"
#   check "a follower gets it" value "$(reaches value etcdctl get key --print-value-only --consistency s)"
#   finish
#
# `await` and `within` end the run when they fail, and first print the ends of the logs in the folder $work.
passed=0 failed=0 skipped='' reach_seconds=60

# check NAME EXPECTED FOUND
check() {
  if [ "$2" = "$3" ]; then passed=$((passed + 1)); echo "ok $1"
  else failed=$((failed + 1)); echo "FAILED $1: expected [$2], found [$3]"; fi
}

# reaches EXPECTED COMMAND…: repeats the command until it prints that, with $reach_seconds of pauses at most. Prints its last output.
reaches() {
  local said=''
  for _ in $(seq $((reach_seconds * 5))); do said=$("${@:2}" 2>/dev/null); [ "$said" = "$1" ] && break; sleep 0.2; done
  printf '%s' "$said"
}

# await COMMAND…: repeats the command until it succeeds, for two minutes at most. It counts as no check.
await() {
  local end=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || give_up "waited in vain for: $*"
    sleep 0.3
  done
}

# within SECONDS NAME COMMAND…: checks that the command succeeds in that time. Its output stays in $work/last.log.
within() {
  local end=$((SECONDS + $1))
  until "${@:3}" >"$work/last.log" 2>&1; do
    ((SECONDS < end)) || give_up "$2"
    sleep 1
  done
  passed=$((passed + 1)); echo "ok $2"
}

give_up() {
  tail -n 8 "$work"/*.log | cut -c 1-500
  failed=$((failed + 1)); echo "FAILED $1"
  finish
}

# finish: prints the counts, and exits with status 1 if a check failed.
finish() {
  echo "$passed passed, $failed failed${skipped:+, $skipped skipped}"
  [ "$failed" = 0 ] || exit 1
}
