# shellcheck shell=bash
# Lets one process at a time build or train.

# lock FILE: waits until no running process is named in FILE, then names this one there until the shell
# exits. Call it in a subshell. The lock only saves work, so after 15 minutes, or where FILE cannot be
# written, the caller goes on without it.
lock() {
  local owner again round unowned=0
  trap 'exit 130' HUP INT TERM
  for ((round = 0; round < 4500 && unowned < 5; round++)); do
    if (set -C; echo $$ >"$1") 2>/dev/null; then
      locked=$1
      trap 'rm -f "$locked"' EXIT
      return 0
    fi
    owner=''
    { read -r owner <"$1"; } 2>/dev/null || unowned=$((unowned + 1))
    # A restarted container gives this process the number of its killed predecessor. The file is read again,
    # because an owner that has just exited may have a successor.
    if [ -n "$owner" ] && { [ "$owner" = $$ ] || ! kill -0 "$owner" 2>/dev/null; } &&
      { read -r again <"$1"; } 2>/dev/null && [ "$again" = "$owner" ]; then
      rm -f "$1" || return 0
    fi
    sleep 0.2
  done
  rm -f "$1" 2>/dev/null || true
}
