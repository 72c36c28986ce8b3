# shellcheck shell=bash disable=SC2034 # the launchers read $classpath
# Finds a module's jars, and builds them with Maven in a checkout.
# shellcheck source=bin/lib/lock.sh
. "${BASH_SOURCE[0]%/*}/lock.sh"

# is_release: whether $ROOT was made by bin/dist. There is nothing to build in a release: its jars are in
# lib, where MODULE.jars lists a module's class path, a name a line.
is_release() { [ -r "$ROOT/lib/server.jars" ]; }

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
