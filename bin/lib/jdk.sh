# Shared by the launchers: sourced, never run. Needs bash 3.2 and the tools that Linux and macOS share.
# Results are left in variables: each `$(…)` is a process, and a short command would pay for it.

# is_jdk HOME LOWEST HIGHEST: whether HOME holds a JDK of such a feature version; then it sets $JDK, $JDK_VERSION
# and $JDK_FEATURE. Reads the `release` file, because starting java to ask it would cost more than the whole launcher.
is_jdk() {
  [ -x "$1/bin/java" ] || return 1
  local line version='' feature
  while IFS= read -r line; do
    case $line in JAVA_VERSION=\"*) version=${line#*\"}; break ;; esac
  done 2>/dev/null <"$1/release"
  feature=${version%%[!0-9]*}
  [ -n "$feature" ] && [ "$feature" -ge "$2" ] && [ "$feature" -le "$3" ] || return 1
  JDK=$1 JDK_VERSION=${version%%\"*} JDK_FEATURE=$feature
}

# jdk_is_patched: whether $JDK is 25.0.5.1 or a later update of 25. ADR 2 lists the faults of the earlier ones.
jdk_is_patched() {
  case $JDK_VERSION in 25.0.5.[1-9]* | 25.0.[6-9]* | 25.0.[1-9][0-9]*) ;; *) return 1 ;; esac
}

# search_jdk LOWEST HIGHEST: looks in the usual folders, then in Maven's toolchains, then at java on PATH.
search_jdk() {
  local user=${HOME:-/nonexistent} home java link
  for home in /usr/lib/jvm/* /usr/java/* /opt/*jdk* "$user"/.sdkman/candidates/java/* "$user"/.jdks/* \
    "$user"/.m2/jdks/* {,"$user"}/Library/Java/JavaVirtualMachines/*/Contents/Home \
    {/opt/homebrew,/usr/local}/opt/openjdk*/libexec/openjdk.jdk/Contents/Home; do
    if is_jdk "$home" "$@"; then return 0; fi
  done
  if [ -r "$user/.m2/toolchains.xml" ]; then
    while IFS= read -r home; do
      if is_jdk "$home" "$@"; then return 0; fi
    done < <(sed -n 's:.*<jdkHome>\(.*\)</jdkHome>.*:\1:p' "$user/.m2/toolchains.xml")
  fi
  java=$(command -v java) || return 1
  while [ -L "$java" ]; do link=$(readlink "$java"); [[ $link = /* ]] || link=${java%/*}/$link; java=$link; done
  home=$(cd -P "${java%/*}/.." && pwd) && is_jdk "$home" "$@"
}

# take_jdk25: sets $JDK to the home of a JDK 25, or with a warning of a newer one; else one line on stderr
# and status 1. Order: a package's own runtime, $JAVA_HOME, any JDK 25, any newer JDK.
take_jdk25() {
  if ! { is_jdk "${ROOT:-/nonexistent}/jre" 25 999 || is_jdk "${JAVA_HOME:-/nonexistent}" 25 999 ||
    search_jdk 25 25 || search_jdk 26 999; }; then
    echo "JDK 25 not found: install one, such as Temurin from adoptium.net, or point JAVA_HOME at it" >&2
    return 1
  fi
  [ "$JDK_FEATURE" = 25 ] || echo "warning: using JDK $JDK_FEATURE in $JDK; etcd-j is tested on JDK 25" >&2
}

# find_jdk25: prints it instead.
find_jdk25() { take_jdk25 && printf '%s\n' "$JDK"; }

# begin_flags: starts the array `flags`, the JVM's options. A newer JDK may have dropped one of the launchers'.
begin_flags() {
  flags=()
  [ "$JDK_FEATURE" = 25 ] || flags=(-XX:+IgnoreUnrecognizedVMOptions)
  # The intrinsic of the Base64 decoder can write beyond its array (CVE-2026-114938), and libraries call it.
  jdk_is_patched || flags+=(-XX:-UseBASE64Intrinsics)
}

# use_native_libraries: adds to `flags` where a package has its native libraries. Each library would
# otherwise unpack itself into /tmp, which may be mounted noexec.
use_native_libraries() {
  local native=$ROOT/lib/native file
  [ -d "$native" ] || return 0
  flags+=("-Djava.library.path=$native" "-Djffi.boot.library.path=$native")
  for file in "$native"/*; do
    case ${file##*/} in
      *-linux-gnu.so) flags+=("-Dlmdbjava.native.lib=$file") ;;
      libzstd-jni*) flags+=("-DZstdNativePath=$file") ;;
    esac
  done
}

# compile_ciphers_early: adds to `flags` what makes the JDK's TLS fast. Only code from C2 uses the CPU's AES
# instructions. One call encrypts 16 KB, so these methods go to C2 after a hundredth of the usual calls.
# A rule for the whole package would also compile the handshake's key derivation, which delays the start.
compile_ciphers_early() {
  local method
  flags+=(-XX:CompileCommand=quiet)
  for method in GaloisCounterMode::implGCMCrypt CounterMode::crypt GHASH::update GHASH::processBlocksDirect; do
    flags+=("-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.$method,0.01")
  done
}

# is_release: whether $ROOT was made by bin/dist. There is nothing to build in a release: its jars are in
# lib, where MODULE.jars lists a module's class path, a name a line.
is_release() { [ -r "$ROOT/lib/server.jars" ]; }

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

# take_classpath MODULE: sets $classpath to the module's jars, its own first. Status 1 when the
# module is not built. The build writes target/classpath.txt; a path in it that has gone counts as
# not built. $ROOT is the project's root, or a release.
take_classpath() {
  local target=$ROOT/$1/target jar own='' list='' entry
  if is_release; then
    while IFS= read -r jar; do list+=:$ROOT/lib/$jar; done <"$ROOT/lib/$1.jars"
    classpath=${list#:}
    return
  fi
  [ -r "$target/classpath.txt" ] || return 1
  for jar in "$target"/*-SNAPSHOT.jar "$target"/*[0-9].jar; do
    # The jar of an earlier version stays until `mvn clean`.
    if [ -f "$jar" ] && { [ -z "$own" ] || [ "$jar" -nt "$own" ]; }; then own=$jar; fi
  done
  [ -n "$own" ] || return 1
  list=$(<"$target/classpath.txt")
  # The JVM accepts a startup cache only if the class path begins with that of its training.
  [ "$1" != server ] || list+=:${own%.jar}-training.jar
  local IFS=:
  for entry in $list; do [ -e "$entry" ] || return 1; done
  classpath=$own:$list
}

# stale MODULE…: whether a source or pom of the modules is newer than the first one's class path.
stale() {
  local stamp=$ROOT/$1/target/classpath.txt module sources=()
  [ -r "$stamp" ] || return 0
  for module in "$@"; do sources+=("$ROOT/$module/src/main" "$ROOT/$module/pom.xml"); done
  [ -n "$(exec find "${sources[@]}" -newer "$stamp" -print -quit)" ]
}

# maven ARGUMENT…: runs Maven on $JDK; it prints only errors, to stderr. Without the two options, the JVM
# warns about Maven's own libraries, and Maven prints an escape code at its exit even in batch mode.
maven() {
  JAVA_HOME=$JDK MAVEN_OPTS="--sun-misc-unsafe-memory-access=allow -Djansi.noreset=true ${MAVEN_OPTS:-}" \
    mvn -q -B "$@" >&2 </dev/null
}

# lock FILE: waits until no running process is named in FILE, then names this one there until the shell
# exits. Call it in a subshell. The lock only saves work, so after 15 minutes, or where FILE cannot be
# written, the caller goes on without it.
lock() {
  local owner again round unowned=0
  trap 'exit 130' HUP INT TERM
  for ((round = 0; round < 4500 && unowned < 5; round++)); do
    if (set -C; echo $$ >"$1") 2>/dev/null; then
      locked=$1
      trap 'rm -f "$locked"' EXIT
      return 0
    fi
    owner=''
    { read -r owner <"$1"; } 2>/dev/null || unowned=$((unowned + 1))
    # A restarted container gives this process the number of its killed predecessor. The file is read again,
    # because an owner that has just exited may have a successor.
    if [ -n "$owner" ] && { [ "$owner" = $$ ] || ! kill -0 "$owner" 2>/dev/null; } &&
      { read -r again <"$1"; } 2>/dev/null && [ "$again" = "$owner" ]; then
      rm -f "$1" || return 0
    fi
    sleep 0.2
  done
  rm -f "$1" 2>/dev/null || true
}

# build MODULE [UPSTREAM…]: packages the module and the modules it needs, without tests and checks, when
# something is missing or a source of one of the named modules is newer. Maven's words go to stderr.
# Concurrent launchers build once: the others wait for the lock, then find nothing left to do.
# $JDK is the JDK's home. Sets $classpath.
build() {
  if take_classpath "$1" && { is_release || ! stale "$@"; }; then return 0; fi
  command -v mvn >/dev/null || { echo "Maven not found: install maven (3.8 or newer)" >&2; return 1; }
  (
    mkdir -p "$ROOT/target"
    lock "$ROOT/target/build.pid"
    if take_classpath "$1" && ! stale "$@"; then exit 0; fi
    if [ -e "$ROOT/$1/target/classes" ]; then
      echo "building $1" >&2
    else
      echo "building $1 for the first time: Maven downloads libraries and compiles, which takes a few minutes" >&2
    fi
    cd "$ROOT" && maven -Dmaven.test.skip=true -Dspotless.check.skip -DskipErrorProne -pl "$1" -am package
  ) || return 1
  take_classpath "$1" || { echo "the build left no class path for $1" >&2; return 1; }
}

# These options keep machine code out of an AOT cache, and keep the JVM from using any that it finds there.
# That code is for the CPU that made the cache, and crashes with SIGILL on an older one (JDK-8388703).
portable_aot=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTStubCaching)

pending_training=()

# make_cache_afterwards: has run_java make a missing cache before it exits, unless ETCDJ_START_CACHE is set.
# It is for the commands that Dockerfiles run for this purpose: a build step's background processes are killed.
make_cache_afterwards() { ETCDJ_START_CACHE=${ETCDJ_START_CACHE:-afterwards}; }

# run_java ARGUMENT…: becomes the JVM, or runs it and then the training that make_cache_afterwards asked for.
# The process keeps the name by which the launcher was called.
run_java() {
  # The JVM would give the number of a closed stream to a file of its own.
  true 9>&2 || exec 2>/dev/null
  { true 9<&0; } 2>/dev/null || exec </dev/null
  { true 9>&1; } 2>/dev/null || exec >/dev/null
  if [ -d "${TMPDIR:-}" ] && [ -w "$TMPDIR" ]; then set -- "-Djava.io.tmpdir=$TMPDIR" "$@"; fi
  set -- "-Detcdj.program=$0" "$@"
  [ ${#pending_training[@]} != 0 ] || exec -a "${0##*/}" "$JDK/bin/java" "$@"
  "$JDK/bin/java" "$@" || exit
  ETCDJ_START_CACHE="wait" exec "${pending_training[@]}" >/dev/null
}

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

# take_jvm_environment: moves the options that a JVM would find in its environment into the array
# `environment_options`. The JVM says on the screen that it has picked them up, and a log that has to
# be JSON has no room for that. What holds quotes is left to the JVM.
# Sets $collector to the collector that the user has chosen, such as Serial; it is empty without a choice.
# Sets $user_options to all of the user's options.
take_jvm_environment() {
  environment_options=() collector=''
  user_options="${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-} ${1:-} ${_JAVA_OPTIONS:-}"
  local name value choice='.*(-XX:[+]Use(Serial|Parallel|G1|Z|Shenandoah)GC)'
  # The JVM refuses two collectors, so the user's replaces the launcher's. The argument has further options of the user.
  if [[ $user_options =~ $choice ]]; then
    # shellcheck disable=SC2034 # the launcher reads it
    collector=${BASH_REMATCH[2]}
    environment_options=(-XX:-UseG1GC -XX:-UseSerialGC "${BASH_REMATCH[1]}")
  fi
  for name in JDK_JAVA_OPTIONS JAVA_TOOL_OPTIONS; do
    value=${!name:-}
    # shellcheck disable=SC2206
    case $value in
      *[\"\'\\]*) ;;
      *) environment_options+=($value); unset "$name" ;;
    esac
  done
}

# use_utf8_locale: exports an LC_ALL whose charset is UTF-8, where the system has such a locale. The JVM
# decodes arguments, variables and file names with the charset of its locale, and no option changes that.
# The caller's own locale is not enough: one LC_* variable that names a missing locale makes it ASCII.
use_utf8_locale() {
  local name letter=$'\303\274'
  # The JDK reports a failed system call only by the C library's text, which must therefore not be translated.
  export LANGUAGE=C
  # An image brings its own locale, because its base may have none.
  if [ -d "$ROOT/lib/locale" ]; then
    { export LOCPATH=$ROOT/lib/locale${LOCPATH:+:$LOCPATH} LC_ALL=C.UTF-8; } 2>/dev/null
    return 0
  fi
  for name in C.UTF-8 en_US.UTF-8 "${LC_ALL:-${LC_CTYPE:-${LANG:-C}}}"; do
    { export LC_ALL=$name; } 2>/dev/null
    if [ ${#letter} = 1 ]; then return 0; fi
  done
}
