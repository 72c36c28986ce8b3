# shellcheck shell=bash disable=SC2034  # the page reads the variables
# The two sites of docs/operating/sites.md, 60 ms apart, and the steps that the page gives in words. Members 0 to 2
# are in site a, and 3 to 5 in site b. The members have mutual TLS, and clients log in with a password.
# Clients write throughout; `figures` collects what they saw.
# shellcheck source=testing/architecture/docs/scenes/waits.sh
. "${BASH_SOURCE[0]%/*}/waits.sh"
# shellcheck source=testing/kit/lib/members.sh
. "${BASH_SOURCE[0]%/*}/../../../kit/lib/members.sh"
place_members . 2379 10 https
link='' audit='' began='' lease_ttl=${SITES_LEASE_TTL:-10}

site() { if (($1 < 3)); then echo a; else echo b; fi; }
peer() { echo "https://site-$(site "$1"):$((2380 + 10 * $1))"; }
about() { DATA_DIR=m$1.etcd NAME=m$1 PEER_URL=$(peer "$1"); }
ids() { for n; do etcdctl member list | grep "$(peer "$n")" | cut -d, -f1; done | paste -sd' '; }
listed() { etcdctl member list | awk -F', ' -v new="$NAME" '{ print ($3 == "" ? new : $3) "=" $4 }' | paste -sd,; }

# all WAIT N…: one of the functions of waits.sh, for these members. The first is a voter.
all() {
  local urls
  IFS=, read -ra urls < <(clients "${@:2}")
  "$1" "${urls[@]}"
}

make_credentials() {
  local key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2)
  openssl req -x509 "${key[@]}" -subj /CN=ca -keyout ca.key -out ca.pem
  openssl req -x509 "${key[@]}" -CA ca.pem -CAkey ca.key -subj /CN=member -keyout member.key -out member.pem \
    -addext subjectAltName=IP:127.0.0.1,DNS:site-a,DNS:site-b -addext basicConstraints=critical,CA:FALSE
  echo secret >root.txt
  echo 'users: {root: {password-file: root.txt}}' >users.yaml
  export ETCDCTL_CACERT=ca.pem ETCDCTL_USER=root:secret ETCDCTL_ENDPOINTS
  ETCDCTL_ENDPOINTS=$(client 0)
}

# member N [FLAG…]
member() {
  rm -f "m$1.log"
  ETCDJ_JAVA_OPTIONS="${ETCDJ_JAVA_OPTIONS:-} -Djdk.net.hosts.file=$PWD/hosts-$(site "$1")" start_member "$1" '0 1 2' bin/etcd-j \
    --cert-file member.pem --key-file member.key --auth-file users.yaml --bcrypt-cost 4 \
    --peer-cert-file member.pem --peer-key-file member.key --peer-trusted-ca-file ca.pem --peer-client-cert-auth "${@:2}"
}

# start_added N [FLAG…]: the member may ask any other for the list, so each must have applied its addition.
start_added() {
  local list
  list=$(listed)
  for n in 0 1 2 3 4 5; do if [[ $n != "$1" && $list = *"m$n="* ]]; then await_members "$n"; fi; done
  member "$1" --initial-cluster-state existing --initial-cluster "$list" "${@:2}"
}

# add N [FLAG…]: repeats the page's steps for one more member.
add() {
  about "$1"
  until etcdctl member add "$NAME" --learner --peer-urls "$PEER_URL" || etcdctl member list | grep "$PEER_URL"; do sleep 1; done
  start_added "$@"
}

connect_the_sites() {
  ./bench link --round-trip 60ms --ports 2380,2390,2400,2410,2420,2430 &
  link=$!
}

begin_audit() {
  ./bench audit --cacert "$ETCDCTL_CACERT" --user "$ETCDCTL_USER" --lease-ttl "$lease_ttl" "$@" >audit.log 2>&1 &
  audit=$!
  until grep -s 'has begun' audit.log; do sleep 0.1; done
  sleep 2
}

# end_audit TITLE
end_audit() {
  kill "$audit"
  wait "$audit" || { cat audit.log; return 1; }
  sed "1d; s/^/$1: /" audit.log >>figures
  rm audit.log
}

took() { printf '%s: %.1f s\n' "$1" "$(((${EPOCHREALTIME/./} - ${began/./}) / 1000))e-3" >>figures; }

start_the_voters() {
  go build -C "$(readlink -f bin)/../testing/bench" -buildvcs=false -o "$PWD/bench" .
  printf '127.0.0.1 localhost site-a\n127.0.2.1 site-b\n' >hosts-a
  printf '127.0.0.1 localhost site-b\n127.0.2.1 site-a\n' >hosts-b
  connect_the_sites
  make_credentials
  member 0; member 1; member 2; await_members 0 1 2
  etcdctl auth status | grep 'Status: true'
  all connected 0 1 2
  about 3
  REPLICA=$(client 3)
}

start_the_replica() {
  start_added 3 --replica
  await_members 3
}

prepare_the_switch() {
  add 4 --replica; await_members 4
  add 5 --replica; await_members 5
  OLD_SITE=$(clients 0 1 2) NEW_SITE=$(clients 3 4 5) ID=$(ids 3)
  all connected 0 1 2 3 4 5
  begin_audit --endpoints "$OLD_SITE,$NEW_SITE"
  began=$EPOCHREALTIME
}

promote_the_others() {
  for id in $(ids 4 5); do
    until etcdctl member promote "$id" || etcdctl member list | grep "^$id, .*false$"; do sleep 1; done
  done
  all caught_up 0 1 2 3 4 5
}

choose_an_old_voter() {
  ID=$(ids 0)
  all caught_up 3 4 5 0 1 2
}

remove_the_others() {
  for id in $(ids 1 2); do
    until etcdctl member remove "$id" || { members=$(etcdctl member list) && [[ $members != *"$id, "* ]]; }; do sleep 1; done
  done
}

# Site a becomes the site of the replicas. Then site b is lost, with what is on the link.
lose_the_voters() {
  remove_the_others
  took 'the planned switch'
  for n in 0 1 2; do wait "${pids[n]}"; bin/etcdutl-j set-aside --data-dir "m$n.etcd"; done
  add 0 --replica; await_members 0
  add 1 --replica; await_members 1
  # By now a lease that nobody renewed would have expired.
  while ((${EPOCHREALTIME%.*} - ${began%.*} < 2 * lease_ttl)); do sleep 0.2; done
  end_audit 'the planned switch'
  begin_audit --endpoints "$NEW_SITE" --successor successor
  kill -KILL "$link" "${pids[@]:3}"
  wait "$link" "${pids[@]:3}" || :
  sleep 1
  began=$EPOCHREALTIME
  kill "${pids[@]:0:2}"
  wait "${pids[@]:0:2}" || :
  about 0
}

# reported N LABEL: prints that number of the replica's dry run.
reported() { sed -n "s/^$2: //p" "m$1.report"; }

choose_the_survivor() {
  for n in 0 1; do bin/etcdutl-j recover-quorum --data-dir "m$n.etcd" --dry-run >"m$n.report"; done
  survivor=$(($(reported 1 'Committed index') > $(reported 0 'Committed index')))
  echo "$(client "$survivor") $(reported "$survivor" Revision)" >successor
  about "$survivor"
}

start_the_survivor() {
  member "$survivor" --replica
  ETCDCTL_ENDPOINTS=$(client "$survivor")
  await_members "$survivor"
  etcdctl put after failover
  took 'from the first command of the failover to a write'
  end_audit 'the failover'
  bin/etcdutl-j set-aside --data-dir "m$((1 - survivor)).etcd"
  add $((1 - survivor))
  until etcdctl member promote "$(ids $((1 - survivor)))"; do sleep 0.5; done
}

bring_the_old_site_back() {
  connect_the_sites
  began=$EPOCHREALTIME
  member 3; member 4; member 5
  for n in 3 4 5; do wait "${pids[n]}"; grep 'permanently removed' "m$n.log"; done
  took 'from the start of the old site to its exit'
  all connected "$survivor" $((1 - survivor))
  about 3
}

check_the_returned_member() {
  start_added 3 --replica
  await_members 3
  [ "$(ETCDCTL_ENDPOINTS=$(client 3) etcdctl get after --print-value-only)" = failover ]
  kill "$link" "${pids[@]:0:2}" "${pids[3]}"
  wait
  unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_USER
  mkdir -p "$(readlink -f bin)/../target"
  cp figures "$(readlink -f bin)/../target/sites.txt"
}
