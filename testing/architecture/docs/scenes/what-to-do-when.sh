# shellcheck shell=bash disable=SC2034  # the page reads the variables
# The disasters of docs/operating/what-to-do-when.md, and the steps that the page gives in words.
# Each scene first checks what the commands before it have done.
# shellcheck source=testing/architecture/docs/scenes/waits.sh
. "${BASH_SOURCE[0]%/*}/waits.sh"
# shellcheck source=testing/kit/lib/members.sh
. "${BASH_SOURCE[0]%/*}/../../../kit/lib/members.sh"
place_members . 2379 10
BACKUP_URL=file://$PWD/backup
mode=() seen=0

about() { DATA_DIR=m$1.etcd NAME=m$1 PEER_URL=$(peer "$1"); }
set_aside() { for n; do bin/etcdutl-j set-aside --data-dir "m$n.etcd"; done; }

# member N [FLAG…]
member() {
  rm -f "m$1.log"
  start_member "$1" '0 1 2' bin/etcd-j --backup-url "$BACKUP_URL" "${mode[@]}" "${@:2}"
}

stop_all() {
  stop_members
  wait
}

# recovered VALUE: the key has that value, at a revision that is new and has at most 14 digits.
recovered() {
  local revision
  [ "$(etcdctl get greeting --print-value-only)" = "$1" ]
  revision=$(etcdctl get greeting -w fields | awk '$1 == "\"Revision\"" { print $3 }')
  ((revision > seen + 1000 && revision < 10 ** 14))
  seen=$revision
}

make_a_mistake() {
  member 0; member 1; member 2; await_members 0 1 2
  etcdctl put greeting hello
  etcdctl snapshot save backup.db
  until bin/etcdctl-j backup snapshot; do sleep 0.2; done
  sleep 1; TIME=$(date); sleep 1
  etcdctl put greeting mistake
  about 0
}

check_the_restore_and_lose_it() {
  set_aside 1 2
  member 0; member 1
  await_log 1 'would form a second cluster'
  unset 'pids[1]'
  await_members 0; recovered hello
  await_log 0 'uploaded a snapshot'
  stop_all; set_aside 0
}

start_the_first() {
  member 0; await_members 0; recovered hello
  about 1
}

start_the_learner() {
  member 1 --initial-cluster-state existing --initial-cluster "$(cluster 0 1)"
  ID=$(etcdctl member list | grep "$(peer 1)" | cut -d, -f1)
  caught_up "$(client 0)" "$(client 1)"
}

lose_the_quorum() {
  await_members 0 1; stop_all
  rm -r m1.etcd
  mode=(--auto-join --auto-join-insecure)
  member 0; member 1; member 2
  await_log 0 'has no quorum'
  about 0
}

stop_the_recovered_cluster() {
  await_members 0 1 2; recovered hello
  stop_all; set_aside 1 2
}

bring_a_replaced_volume() {
  mv m2.etcd/set-aside-1 m2.etcd/member
  member 0; member 1; member 2
  await_members 0 1; recovered hello
  await_log 2 'cluster was replaced'
  if wait "${pids[2]}"; then return 1; fi
  about 2
}

start_the_old_volume() {
  member 2
  await_log 2 'revoked the take-over'
  await_log 2 set-aside
}

regret_it() {
  await_members 2
  stop_all; set_aside 0 1 2
  about 0
  N=1
}

check_the_old_data() {
  mode=()
  member 0; await_members 0; recovered mistake
  stop_all
}
