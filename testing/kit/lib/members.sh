# shellcheck shell=bash
# Starts and stops members of etcd-j or etcd for a shell script. launcher.py does that for Python.
#
#   place_members "$work" 27300
#   for n in 0 1 2; do start_member "$n" '0 1 2' bin/etcd-j --snapshot-count 100; done
#   await_members 0 1 2
#   etcdctl --endpoints "$(clients 0 1 2)" put key value
#   kill_members 1
#
# Member N has the name mN, the data directory mN.etcd, the log mN.log and the process ${pids[N]}.
pids=()

# place_members FOLDER PORT [STEP [SCHEME]]: member N serves clients at PORT + N * STEP, and peers at the next port.
place_members() { member_folder=$1 member_port=$2 member_step=${3:-2} member_scheme=${4:-http}; }

member_url() { echo "$member_scheme://127.0.0.1:$((member_port + $1 * member_step + $2))"; }
client() { member_url "$1" 0; }
# The URL that the other members dial. A script with a link between its members redefines it.
peer() { member_url "$1" 1; }
clients() { local n; for n; do client "$n"; done | paste -sd,; }
cluster() { local n; for n; do echo "m$n=$(peer "$n")"; done | paste -sd,; }

# take_identity N 'N…': sets `identity` to the flags that a member and a restore have in common.
take_identity() {
  identity=(--data-dir "$member_folder/m$1.etcd")
  # shellcheck disable=SC2086 # a list of numbers
  [ -z "$2" ] || identity+=(--name "m$1" --initial-advertise-peer-urls "$(peer "$1")" --initial-cluster "$(cluster $2)")
}

# start_member N 'N…' PROGRAM [FLAG…]: the list is the initial cluster. If it is empty, the member runs alone and
# keeps etcd's default name and IDs. A FLAG overrides the flags here.
start_member() {
  local identity
  take_identity "$1" "$2"
  "$3" "${identity[@]}" --listen-client-urls "$(client "$1")" --advertise-client-urls "$(client "$1")" \
    --listen-peer-urls "$(member_url "$1" 1)" "${@:4}" >>"$member_folder/m$1.log" 2>&1 </dev/null &
  pids[$1]=$!
}

# restore_member N 'N…' COMMAND…: runs a restore command that makes the data directory of member N.
restore_member() {
  local identity
  take_identity "$1" "$2"
  "${@:3}" "${identity[@]}"
}

# while_running N COMMAND…: repeats the command until it succeeds. If member N exits first, it prints its log and fails.
while_running() {
  while kill -0 "${pids[$1]}" 2>/dev/null; do
    if "${@:2}"; then return; fi
    sleep 0.2
  done
  "${@:2}" || { tail -n 20 "$member_folder/m$1.log"; return 1; }
}

# await_log N PATTERN
await_log() { while_running "$1" grep -qs "$2" "$member_folder/m$1.log"; }

# await_members N…: waits until each is healthy. It trusts the CA that etcdctl trusts.
await_members() {
  local n
  for n; do
    while_running "$n" curl -fs -o /dev/null ${ETCDCTL_CACERT:+--cacert "$ETCDCTL_CACERT"} "$(client "$n")/health" || return
  done
}

# stop_members [N…] and kill_members [N…] send SIGTERM and SIGKILL, and wait for the exit. The default is all members.
# shellcheck disable=SC2120
stop_members() { end_members TERM "$@"; }
# shellcheck disable=SC2120
kill_members() { end_members KILL "$@"; }
end_members() {
  local signal=$1 n processes=()
  shift
  [ $# != 0 ] || set -- "${!pids[@]}"
  [ $# != 0 ] || return 0
  for n; do processes+=("${pids[n]}"); unset 'pids[n]'; done
  kill "-$signal" "${processes[@]}" || return
  wait "${processes[@]}" 2>/dev/null || :
}
