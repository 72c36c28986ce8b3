# shellcheck shell=bash
# The member that docs/operating/backup.md saves.
start_a_member() {
  bin/etcd-j 2>etcd.log &
  until curl -fs http://127.0.0.1:2379/health; do sleep 0.2; done
  etcdctl put greeting hello
}

stop_it() {
  kill $!
  wait
}
