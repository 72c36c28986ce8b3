# shellcheck shell=bash
# What a member's launcher does in a systemd unit. Sourced, never run.

# require_executable_memory: the JVM's own error blames grsecurity. It tests this before it rejects the heap's size,
# so the probe takes milliseconds.
require_executable_memory() {
  case $("$JDK/bin/java" -Xshare:off -Xmx1k -version 2>&1) in
    *'as executable'*)
      echo "a JVM needs memory that is both writable and executable: set MemoryDenyWriteExecute=no in the unit" >&2
      return 1 ;;
  esac
}

# filters_system_calls: whether the unit has a filter, which may kill the process for a call that it forbids.
filters_system_calls() {
  local key value
  while read -r key value; do
    if [ "$key$value" = Seccomp:2 ]; then return 0; fi
  done 2>/dev/null </proc/$$/status
  return 1
}
