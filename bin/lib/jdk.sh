# Finds a JDK. Like the other `.sh` files here, it is sourced and never run, and needs only bash 3.2 and the tools that
# Linux and macOS share. Results are left in variables: each `$(…)` is a process, and a short command would pay for it.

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
