# shellcheck shell=bash
# Reads the version of the checkout or release in $ROOT.

# take_version: sets $etcd_version, $own_version and $commit. A release names its commit; in a checkout git does.
take_version() {
  local file=$ROOT/lib/version.properties key value
  [ -r "$file" ] || file=$ROOT/server/src/main/resources/dev/etcdj/server/config/version.properties
  etcd_version='' own_version='' commit=''
  [ ! -r "$file" ] || while IFS='=' read -r key value; do
    case $key in etcd) etcd_version=$value ;; etcd-j) own_version=$value ;; commit) commit=$value ;; esac
  done <"$file"
  if [ -z "$commit" ] && [ -e "$ROOT/.git" ]; then
    commit=$(git -C "$ROOT" describe --always --dirty --abbrev=8 --exclude '*' 2>/dev/null) || true
  fi
  commit=${commit:-unknown}
}

# print_version: answers `--version`, because starting a JVM for it would cost a second.
print_version() {
  take_version
  printf 'etcd Version: %s\nGit SHA: %s\netcd-j Version: %s\n' "$etcd_version" "$commit" "$own_version"
}
