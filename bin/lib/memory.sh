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

# memory_limit ARGUMENT…: prints what --memory-limit, ETCD_MEMORY_LIMIT or the container says, in that
# order, as it stands there; nothing without a limit.
memory_limit() {
  local limit=${ETCD_MEMORY_LIMIT:-} file
  while [ $# -gt 0 ]; do
    case $1 in
      --memory-limit=* | -memory-limit=*) limit=${1#*=} ;;
      --memory-limit | -memory-limit) limit=${2:-} ;;
    esac
    shift
  done
  if [ -z "$limit" ]; then
    for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
      if [ -r "$file" ]; then read -r limit <"$file" || true; break; fi
    done
    # "max", and the number that the first version of cgroups has for it.
    case $limit in max | ????????????????*) limit='' ;; esac
  fi
  printf '%s\n' "$limit"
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
