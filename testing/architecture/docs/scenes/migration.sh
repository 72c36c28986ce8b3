# shellcheck shell=bash
# The steps that docs/operating/migration.md gives in words.
check_the_restore_and_the_ways_back() {
  bin/etcd-j --data-dir new.etcd 2>>etcd-j.log &
  until curl -fs http://127.0.0.1:2379/health; do sleep 0.2; done
  etcdctl get greeting | grep -x hello
  etcdctl snapshot save to-etcd.db
  kill $!; wait $! || true
  etcdutl snapshot restore to-etcd.db --data-dir for-3.7.etcd --initial-cluster-token migration-2
  bin/etcdutl-j snapshot restore to-etcd.db --data-dir for-3.6.etcd --initial-cluster-token migration-3
  bin/etcdutl-j migrate --data-dir for-3.6.etcd --target-version 3.6
  etcd-3.6 --data-dir for-3.6.etcd 2>>etcd.log &
  until curl -fs http://127.0.0.1:2379/health; do sleep 0.2; done
  etcdctl get farewell | grep -x goodbye
  kill $!; wait $! || true
}
