# Shared by whatever starts a member: sourced, never run.

# bytes TEXT: prints a size such as 512MiB, 512Mi, 512M, 1.5GiB, 2GB or 536870912 as bytes; status 1
# when it is none. kB, MB, GB and TB are powers of 1000, the other units of 1024, as in the member.
bytes() {
  local form='^([0-9]{1,15})(\.([0-9]{1,6}))? ?([Bb]?|([KkMmGgTt])([Ii]?[Bb]?))$' base=1024 unit=1 whole millionths
  [[ $1 =~ $form ]] || return 1
  whole=$((10#${BASH_REMATCH[1]})) millionths=${BASH_REMATCH[3]:-}000000
  case ${BASH_REMATCH[6]:-} in [Bb]) base=1000 ;; esac
  case ${BASH_REMATCH[5]:-} in
    [Kk]) unit=$base ;;
    [Mm]) unit=$((base ** 2)) ;;
    [Gg]) unit=$((base ** 3)) ;;
    [Tt]) unit=$((base ** 4)) ;;
    *) [ -z "${BASH_REMATCH[3]:-}" ] || return 1 ;;
  esac
  [ "$whole" -lt $((0x7fffffffffffffff / unit)) ] || return 1
  printf '%s\n' $((whole * unit + 10#${millionths:0:6} * unit / 1000000))
}

# cgroup_limit PREFIX [pids]: prints the lowest memory limit of this process's cgroup and its ancestors, in
# bytes; nothing without one. It is a container's limit, or MemoryMax of a systemd unit or of its slice.
# With `pids`, it is the limit on processes and threads instead.
# PREFIX: empty, or for a test a folder that stands for the root of the file system.
cgroup_limit() {
  local controller=${2:-memory}
  local prefix=$1 own='' mount=/sys/fs/cgroup file=$controller.max lowest='' controllers path root point value name number
  if [ -r "$prefix/proc/self/cgroup" ]; then
    while IFS=: read -r _ controllers path; do
      case ,$controllers, in
        *,"$controller",*) own=$path; break ;; # version 1
        ,,) own=$path ;;
      esac
    done <"$prefix/proc/self/cgroup"
  fi
  if [ -d "$prefix$mount/$controller" ] && [ ! -e "$prefix$mount/cgroup.controllers" ]; then
    mount+=/$controller file=${file/memory.max/memory.limit_in_bytes}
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
    # Version 1 also tells the limit of ancestors that are not mounted, such as a container's pod.
    if [ "$file" = memory.limit_in_bytes ] && [ -r "$prefix$mount$own/memory.stat" ]; then
      while read -r name number; do
        if [ "$name" = hierarchical_memory_limit ]; then value=$number; fi
      done <"$prefix$mount$own/memory.stat"
    fi
    case $value in
      '' | *[!0-9]* | ????????????????*) ;; # no limit: "max", or in version 1 a huge number
      *) if [ -z "$lowest" ] || [ "$value" -lt "$lowest" ]; then lowest=$value; fi ;;
    esac
    case $own in */*) own=${own%/*} ;; *) break ;; esac
  done
  printf '%s\n' "$lowest"
}

# limit_in_file FILE: prints memory-limit of a configuration file, as the member's own code reads it. That takes
# a JVM, so a file without the word is not asked. A pipe is left for the member to read. Needs $JDK and $classpath.
limit_in_file() {
  [ -f "$1" ] && [ -r "$1" ] && [[ $(LC_ALL=C tr -cd '[:alpha:]-' <"$1") = *[Mm][Ee][Mm][Oo][Rr][Yy]-* ]] || return 0
  # shellcheck disable=SC2154 # the launcher sets it
  JDK_JAVA_OPTIONS='' JAVA_TOOL_OPTIONS='' _JAVA_OPTIONS='' "$JDK/bin/java" -Xlog:disable -Xmx64m -XX:+UseSerialGC -XX:-UsePerfData \
    -XX:TieredStopAtLevel=1 -cp "$classpath" dev.etcdj.server.config.flags.ConfigFileLimit "$1" 2>/dev/null || true
}

# memory_limit ARGUMENT…: prints the limit in bytes; nothing without one. It is the lower of
# --memory-limit (or else ETCD_MEMORY_LIMIT) and the configuration file's; without both, the cgroup's.
memory_limit() {
  local given=${ETCD_MEMORY_LIMIT:-} file=${ETCD_CONFIG_FILE:-} lowest='' text value
  while [ $# -gt 0 ]; do
    case $1 in
      --memory-limit=* | -memory-limit=*) given=${1#*=} ;;
      --memory-limit | -memory-limit) given=${2:-} ;;
      --config-file=* | -config-file=*) file=${1#*=} ;;
      --config-file | -config-file) file=${2:-} ;;
    esac
    shift
  done
  for text in "$given" "${file:+$(limit_in_file "$file")}"; do
    # What is malformed or too small is refused by the member, in its own words.
    if [ -z "$text" ] || ! value=$(bytes "$text") || [ "$value" = 0 ]; then continue; fi
    if [ -z "$lowest" ] || [ "$value" -lt "$lowest" ]; then lowest=$value; fi
  done
  if [ -n "$lowest" ]; then printf '%s\n' "$lowest"; else cgroup_limit ''; fi
}

# take_memory_limit ARGUMENT…: sets the array `memory_options` to the JVM's options for the limit. The
# JVM's own part is 128 MiB: classes, compiled code, stacks. Of the rest the heap gets 5/8 and the
# buffers of connections a quarter and 8 MiB; what remains is for pages of the store's file.
# Sets $heap_mib, and $young_mib for the least size of the young generation; both are empty without a limit.
# $collector is the user's choice, if any. Without one, it becomes Serial for a very small heap.
take_memory_limit() {
  memory_options=() heap_mib='' young_mib=''
  local bytes rest
  bytes=$(memory_limit "$@")
  [ -n "$bytes" ] || return 0
  rest=$(((bytes >> 20) - 128))
  [ "$rest" -ge 64 ] || rest=64
  # From 32 GiB on the JVM cannot compress references: objects grow, and the startup cache does not fit.
  heap_mib=$((rest * 5 / 8))
  [ "$heap_mib" -le 31744 ] || heap_mib=31744
  young_mib=$((rest < 384 ? rest / 16 : 24))
  if [ "$heap_mib" -lt 100 ] && [ "${collector:-Serial}" = Serial ]; then
    # G1 gives a value of 1.1 MiB two whole regions. This heap has too few for the copies on a write's path,
    # and is small enough to be collected in one pause.
    collector=Serial
    memory_options=(-XX:+UseSerialGC "-Xms${heap_mib}m" "-XX:NewSize=${young_mib}m")
  fi
  memory_options+=("-Xmx${heap_mib}m" "-XX:MaxDirectMemorySize=$((rest / 4 + 8))m")
}

# take_thread_limit: sets the array `thread_options`. Pools that are sized by the machine's cores can
# take several hundred threads, so they get fixed sizes under a low pids limit or `ulimit -u`.
take_thread_limit() {
  thread_options=()
  local limit lowest=1000
  for limit in $(cgroup_limit '' pids; ulimit -u); do
    if [ "$limit" != unlimited ] && [ "$limit" -lt "$lowest" ]; then
      lowest=$limit
      thread_options=(-XX:ParallelGCThreads=2 -XX:ConcGCThreads=1 -XX:CICompilerCount=2
        -Djdk.virtualThreadScheduler.maxPoolSize=4 -Djava.util.concurrent.ForkJoinPool.common.parallelism=2
        -Detcdj.maxPasswordThreads=4 "-Detcdj.maxListThreads=$((limit / 5))")
    fi
  done
}
