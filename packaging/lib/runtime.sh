# shellcheck shell=bash
# Adds a JVM and native libraries to a folder that bin/dist made. Sourced, never run. $JDK runs the tools.
# An architecture is x86_64 or aarch64.

# needed_modules TREE: prints the JDK's modules that any jar refers to, and those that are loaded by name.
needed_modules() {
  local found
  found=$("$JDK/bin/jdeps" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC --multi-release 25 --ignore-missing-deps \
    --print-module-deps --class-path "$1/lib/*" -include '.*') || { echo "$found" >&2; return 1; }
  # For a security provider that java.security lists and the runtime lacks, the JVM searches the class path. It
  # then verifies Bouncy Castle's signed jar, which doubles the time of a start with TLS.
  local providers=java.security.jgss,java.security.sasl,java.smartcardio,java.xml.crypto,jdk.crypto.cryptoki,jdk.security.jgss
  echo "$found,$providers,jdk.jfr,jdk.management,jdk.naming.dns,jdk.net"
}

# allow_older_glibc FOLDER: lets the programs and libraries of Debian's JDK run with glibc 2.34.
allow_older_glibc() { "$JDK/bin/java" "$ROOT/packaging/lib/OlderGlibc.java" "$1"; }

# runtime_jdk ARCHITECTURE: prints the home of the JDK from which a runtime is made by default. It is $JDK if that
# is for this architecture and may be shipped, and else Debian's.
runtime_jdk() {
  local home
  if [ "$1" = "$(uname -m)" ] && jdk_is_patched; then echo "$JDK"; return; fi
  command -v mmdebstrap >/dev/null ||
    { echo "a package needs JDK 25.0.5.1 or a later update: install one, or mmdebstrap to take Debian's" >&2; return 1; }
  home=$(debian_jdk "$1") && allow_older_glibc "$home" && echo "$home"
}

# require_patched_jdk HOME: fails with a line on stderr unless a package may ship this JDK.
require_patched_jdk() (
  is_jdk "$1" 25 25 && jdk_is_patched && return
  echo "$1 is not JDK 25.0.5.1 or a later update of 25, which a package needs" >&2
  return 1
)

# add_runtime TREE ARCHITECTURE TARGET_JDK MODULES: writes TREE/jre and TREE/lib/native.
add_runtime() {
  local tree=$1 architecture=$2 target=$3 options=() jlink
  require_patched_jdk "$target" || return 1
  grep -qE "^OS_ARCH=\"(${architecture/x86_64/x86_64|amd64})\"" "$target/release" ||
    { echo "$target is not a JDK for $architecture" >&2; return 1; }
  if [ "$architecture" = "$(uname -m)" ]; then
    jlink=$target/bin/jlink
  elif [ -d "$target/jmods" ]; then
    jlink=$JDK/bin/jlink
    options=(--module-path "$target/jmods")
  else
    echo "$target has no folder jmods, which a build on $(uname -m) needs: add it, or build on $architecture" >&2
    return 1
  fi
  "$jlink" -J-XX:+UseSerialGC "${options[@]}" --add-modules "$4" --output "$tree/jre" \
    --strip-java-debug-attributes --no-header-files --no-man-pages --compress zip-6 >&2
  allow_older_glibc "$tree/jre"
  add_native_libraries "$tree" "$architecture"
  chmod -R u=rwX,go=rX "$tree"
}

# add_native_libraries TREE ARCHITECTURE: unpacks from every jar the libraries for Linux with glibc.
add_native_libraries() {
  local names='x86_64|amd64' jar entry
  [ "$2" = x86_64 ] || names='aarch_?64|arm64'
  mkdir "$1/lib/native"
  for jar in "$1"/lib/*.jar; do
    while IFS= read -r entry; do
      unzip -q -j "$jar" "$entry" -d "$1/lib/native" </dev/null
    done < <(unzip -Z1 "$jar" | grep -E "($names).*\.so$" | grep -iE 'linux|^META-INF/native/' | grep -viE 'musl|android')
  done
  chmod a-x "$1"/lib/native/*
}

# add_startup_caches TREE: only for this machine's architecture. The caches are valid only while the jars keep
# their times, so those are fixed first.
add_startup_caches() (
  export ETCDJ_START_CACHE=wait
  fix_times "$1"
  "$1/bin/etcd-j" --help >/dev/null
  "$1/bin/etcdctl-j" version >/dev/null
  "$1/bin/etcdctl-j" version --endpoints=https://etcd:2379 >/dev/null
  for cache in "$1"/lib/{server,etcdctl-j,etcdctl-j-tls}.aot; do
    [ -s "$cache" ] || { echo "the training for ${cache##*/} has failed" >&2; return 1; }
    chmod 644 "$cache"
  done
)
