# shellcheck shell=bash
# Collects the JVM's options and environment, and starts it. It needs jdk.sh.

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

pending_training=()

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
