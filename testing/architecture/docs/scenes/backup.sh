# shellcheck shell=bash disable=SC2154  # the page sets `backup`
# What happens between the commands of docs/operating/backup.md.
write_twice() {
  etcdctl put greeting hello
  etcdctl put greeting mistake
}

stop_it() {
  kill $!
  wait
}

start_from_the_file() {
  bin/etcdutl-j snapshot restore copy.db --raise-revision --data-dir new.etcd
  bin/etcd-j --data-dir new.etcd "${backup[@]}" 2>new.log &
  until grep -qs 'belongs to another cluster' new.log && curl -fs http://127.0.0.1:2379/health; do sleep 0.2; done
}
