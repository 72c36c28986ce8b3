# shellcheck shell=bash disable=SC2154  # the page sets `pid`
# Checks what docs/operating/auto-join.md promises of its example.
healthy() { for port; do until curl -fs "http://127.0.0.1:$port/health"; do sleep 0.2; done; done; }

lose_a_volume() {
  healthy 2379 2389 2399
  etcdctl put greeting hello
  kill -9 "${pid[0]}"; wait "${pid[0]}" || true
  rm -r m0.etcd
  member 0; healthy 2379
  [ "$(etcdctl get greeting --print-value-only)" = hello ]
}

grow_again() {
  wait "${pid[1]}" "${pid[2]}" || true
  healthy 2379
  [ "$(etcdctl member list | wc -l)" = 1 ]
  echo 3 >size.new; mv size.new size
  member 1; member 2; healthy 2389 2399
  kill "${pid[@]}"; wait
}
