# shellcheck shell=bash
# The defaults of a member in the image that does not run as root. Sourced, never run.
# They are variables, and set only where the user has set nothing, because a flag beside its variable is an error.

# has_etcd_volume: whether the working directory of etcd's image holds files or a volume.
has_etcd_volume() {
  local path
  for path in /var/lib/etcd/*; do [ ! -e "$path" ] || return 0; done
  while read -r _ _ _ _ path _; do
    [ "$path" != /var/lib/etcd ] || return 0
  done 2>/dev/null </proc/self/mountinfo
  return 1
}

# has_only_own_data: whether /var/lib/etcd-j holds a member, and /var/lib/etcd has no default data directory.
# Other files there, such as a snapshot, must not make the member leave its data.
has_only_own_data() {
  local path
  [ -e /var/lib/etcd-j/member ] && [ -r /var/lib/etcd ] || return 1
  for path in /var/lib/etcd/*.etcd; do [ ! -e "$path" ] || return 1; done
}

# use_image_defaults: for a container without a command.
use_image_defaults() {
  [ -z "${ETCD_CONFIG_FILE:-}" ] || return 0
  export ETCD_LISTEN_CLIENT_URLS=${ETCD_LISTEN_CLIENT_URLS:-http://0.0.0.0:2379}
  export ETCD_ADVERTISE_CLIENT_URLS=${ETCD_ADVERTISE_CLIENT_URLS:-http://localhost:2379}
  if [ -e /var/lib/etcd-j/member ] || ! has_etcd_volume; then export ETCD_DATA_DIR=${ETCD_DATA_DIR:-/var/lib/etcd-j}; fi
}

# use_volume ARGUMENT…: keeps the member's data on a volume, unless the user has chosen a working directory.
use_volume() {
  local word given=${ETCD_DATA_DIR:-}${ETCD_CONFIG_FILE:-}
  [ "$PWD" = / ] || return 0
  for word; do
    case ${word%%=*} in --data-dir | -data-dir | --config-file | -config-file) given=yes ;; esac
  done
  # A volume may be mounted at the default data directory, /NAME.etcd.
  for word in /*.etcd; do [ ! -e "$word" ] || return 0; done
  if ! has_etcd_volume || { [ -z "$given" ] && has_only_own_data; }; then
    [ -n "$given" ] || export ETCD_DATA_DIR=/var/lib/etcd-j
  elif ! cd /var/lib/etcd 2>/dev/null && [ -z "$given" ]; then
    echo "/var/lib/etcd: permission denied (running as user $EUID)" >&2
    return 1
  fi
}
