# Shared by whatever starts a member: sourced, never run.

# bytes TEXT: prints a size such as 512MiB, 512Mi, 512M, 1GiB or 536870912 as bytes; status 1 when it
# is none. Units are powers of 1024.
bytes() {
  local unit=1 number
  case $1 in
    *[Kk] | *Ki | *KiB) unit=1024 ;;
    *[Mm] | *Mi | *MiB) unit=1048576 ;;
    *[Gg] | *Gi | *GiB) unit=1073741824 ;;
  esac
  number=$1
  [ "$unit" = 1 ] || number=${1%%[KkMmGg]*}
  case $number in '' | *[!0-9]* | ????????????????*) return 1 ;; esac
  printf '%s\n' $((10#$number * unit))
}

# cgroup_limit PREFIX: prints the lowest memory limit of this process's cgroup and its ancestors, in
# bytes; nothing without one. It is a container's limit, or MemoryMax of a systemd unit or of its slice.
# PREFIX: empty, or for a test a folder that stands for the root of the file system.
cgroup_limit() {
  local prefix=$1 own='' mount=/sys/fs/cgroup file=memory.max lowest='' controllers path root point value
  if [ -r "$prefix/proc/self/cgroup" ]; then
    while IFS=: read -r _ controllers path; do
      case ,$controllers, in
        *,memory,*) own=$path; break ;; # version 1
        ,,) own=$path ;;
      esac
    done <"$prefix/proc/self/cgroup"
  fi
  if [ -d "$prefix$mount/memory" ] && [ ! -e "$prefix$mount/cgroup.controllers" ]; then
    mount+=/memory file=memory.limit_in_bytes
  fi
  # In a container without a cgroup namespace, only the container's part of the tree is mounted.
  if [ -r "$prefix/proc/self/mountinfo" ]; then
    while read -r _ _ _ root point _; do
      if [ "$point" = "$mount" ]; then
        case $own/ in "$root"/*) own=${own#"$root"} ;; esac
      fi
    done <"$prefix/proc/self/mountinfo"
  fi
  while :; do
    value=''
    { read -r value <"$prefix$mount$own/$file"; } 2>/dev/null || true
    case $value in
      '' | *[!0-9]* | ????????????????*) ;; # no limit: "max", or in version 1 a huge number
      *) if [ -z "$lowest" ] || [ "$value" -lt "$lowest" ]; then lowest=$value; fi ;;
    esac
    case $own in */*) own=${own%/*} ;; *) break ;; esac
  done
  printf '%s\n' "$lowest"
}

# memory_limit ARGUMENT…: prints what --memory-limit, ETCD_MEMORY_LIMIT or the cgroup says, in that
# order, as it stands there; nothing without a limit.
memory_limit() {
  local limit=${ETCD_MEMORY_LIMIT:-}
  while [ $# -gt 0 ]; do
    case $1 in
      --memory-limit=* | -memory-limit=*) limit=${1#*=} ;;
      --memory-limit | -memory-limit) limit=${2:-} ;;
    esac
    shift
  done
  if [ -n "$limit" ]; then printf '%s\n' "$limit"; else cgroup_limit ''; fi
}

# take_memory_limit ARGUMENT…: sets the array `memory_options` to the JVM's options for the limit. The
# JVM's own part is 128 MiB: classes, compiled code, stacks. Of the rest the heap gets 5/8 and the
# buffers of connections a quarter and 8 MiB; what remains is for pages of the store's file.
take_memory_limit() {
  memory_options=()
  local limit bytes rest
  limit=$(memory_limit "$@")
  [ -n "$limit" ] || return 0
  # What is malformed or too small is refused by the member, in its own words.
  bytes=$(bytes "$limit") || return 0
  rest=$(((bytes >> 20) - 128))
  [ "$rest" -ge 64 ] || rest=64
  memory_options=("-Xmx$((rest * 5 / 8))m" "-XX:NewSize=$((rest / 16))m" "-XX:MaxDirectMemorySize=$((rest / 4 + 8))m")
  # A small heap needs more regions than the launcher's size would give it.
  if [ "$rest" -le 3200 ]; then memory_options=(-XX:G1HeapRegionSize=1m "${memory_options[@]}"); fi
}
