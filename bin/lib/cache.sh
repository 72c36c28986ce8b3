# shellcheck shell=bash disable=SC2034,SC2154 # build.sh sets $classpath, and jvm.sh reads $pending_training
# Uses and orders the ahead-of-time caches from which the programs start. It needs build.sh.

# These options keep machine code out of an AOT cache, and keep the JVM from using any that it finds there.
# That code is for the CPU that made the cache, and crashes with SIGILL on an older one (JDK-8388703).
portable_aot=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTStubCaching)

# make_cache_afterwards: has run_java make a missing cache before it exits, unless ETCDJ_START_CACHE is set.
# It is for the commands that Dockerfiles run for this purpose: a build step's background processes are killed.
make_cache_afterwards() { ETCDJ_START_CACHE=${ETCDJ_START_CACHE:-afterwards}; }

# with_aot_cache MODULE NAME [OPTION…] MAIN ARGUMENT…: adds to the array `flags` the one that makes the JVM
# start from the ahead-of-time cache NAME. Where no cache fits, the program starts without one, and make-cache
# runs MAIN in the background, with the flags so far and each OPTION. $JDK is the JDK's home.
# ETCDJ_START_CACHE=wait: the cache is made first. read: none is made. off: none is made or used.
with_aot_cache() {
  local target cache key idle=(nice -n 19)
  target=$ROOT/$1/target
  if is_release; then target=$ROOT/lib; fi
  cache=$target/$2.aot
  shift 2
  flags+=("${portable_aot[@]}")
  [ "${ETCDJ_START_CACHE:-}" != off ] || return 0
  # The JVM accepts the cache of a release that was moved as a whole.
  key="$JDK ${flags[*]}"
  if is_release; then key=${key//"$ROOT"/}; fi
  if ! aot_cache_fits "$cache" "$key"; then
    [ -w "$target" ] || return 0 # a read-only installation starts more slowly
    set -- "$BASH" "$ROOT/bin/lib/make-cache" "$cache" "$key" "$classpath" "$JDK/bin/java" "${flags[@]}" "$@"
    case ${ETCDJ_START_CACHE:-} in
      wait) "$@" ;;
      afterwards) pending_training=("$@"); return 0 ;;
      read) return 0 ;;
      *)
        if chrt --idle 0 true 2>/dev/null; then idle=(chrt --idle 0); fi
        # The subshell exits at once, so the JVM that this shell becomes has no child to reap.
        ("${idle[@]}" "$@" >/dev/null 2>&1 </dev/null &)
        return 0 ;;
    esac
  fi
  if [ -s "$cache" ]; then flags+=(-XX:AOTCache="$cache"); fi
}

# aot_cache_fits CACHE KEY: whether the cache was made by this JDK with these flags from today's jars.
aot_cache_fits() {
  local cache=$1 key=$2
  [ -e "$cache" ] && [ -r "$cache.key" ] && [ "$(<"$cache.key")" = "$key" ] || return 1
  [ -s "$cache" ] || [ -n "$(find "$cache" -mmin -60)" ] || return 1
  aot_cache_is_current "$cache"
}

# aot_cache_is_current CACHE: whether no jar of $classpath was written after it, as another module's
# build may have done.
aot_cache_is_current() {
  local IFS=: jar
  for jar in $classpath; do [ ! "$jar" -nt "$1" ] || return 1; done
}
