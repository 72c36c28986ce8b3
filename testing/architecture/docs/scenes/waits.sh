# shellcheck shell=bash
# A page changes the members once, so its scenes first wait until the cluster accepts that.

# status_field URL FIELD: prints a number of `endpoint status`, or fails.
status_field() {
  ETCDCTL_ENDPOINTS=$1 ETCDCTL_DIAL_TIMEOUT=5s ETCDCTL_COMMAND_TIMEOUT=5s etcdctl endpoint status -w fields |
    sed -n "s/^\"$2\" : //p" | grep .
}

# caught_up VOTER_URL URL…: the voter has a leader, and each member has applied all that was committed.
caught_up() {
  local url committed applied
  until ETCDCTL_ENDPOINTS=$1 ETCDCTL_DIAL_TIMEOUT=5s etcdctl endpoint health; do sleep 0.2; done
  until committed=$(status_field "$1" RaftIndex); do sleep 0.2; done
  for url; do
    until applied=$(status_field "$url" RaftAppliedIndex) && ((applied >= committed)); do sleep 0.2; done
  done
}

# connected VOTER_URL URL…: an addition or a removal also needs connections that are five seconds old.
connected() {
  caught_up "$@"
  sleep 6
  caught_up "$@"
}
