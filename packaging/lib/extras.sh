# shellcheck shell=bash
# What the packages with a runtime carry beside the programs. Sourced, never run. $JDK runs the tools.

# add_completions TREE
add_completions() {
  local program shell
  mkdir "$1/completions"
  for program in etcdctl-j etcdutl-j; do
    for shell in bash zsh fish; do
      JAVA_HOME=$JDK ETCDJ_START_CACHE=off "$1/bin/$program" completion "$shell" |
        sed '1{/^#!/d}' >"$1/completions/$program.$shell"
    done
  done
}

# add_licences TREE: the licences of the libraries that are linked into lib/native. Most jars lack them, so they
# come from Debian's packages of the same libraries. Those of the page's libraries and of Kubernetes'
# schemas come from our jar.
add_licences() {
  local files pair library
  files=$(debian_files licences "$(uname -m)" 30 libapr1t64,libffi8,liblmdb0,libzstd1) || return 1
  mkdir "$1/licenses"
  for pair in apr:libapr1t64 libffi:libffi8 lmdb:liblmdb0 zstd:libzstd1; do
    cp "$files/usr/share/doc/${pair#*:}/copyright" "$1/licenses/${pair%:*}.txt"
  done
  unzip -p "$1"/lib/netty-tcnative-boringssl-static-*-linux-x86_64.jar META-INF/license/LICENSE.boringssl.txt >"$1/licenses/boringssl.txt"
  unzip -p "$1"/lib/netty-tcnative-boringssl-static-*-linux-x86_64.jar META-INF/NOTICE.txt >"$1/licenses/netty-tcnative.txt"
  for library in echarts zrender diff; do
    unzip -p "$1"/lib/etcdctl-j-*.jar "*/ui/lib/$library/[LN]*" >"$1/licenses/$library.txt"
  done
  unzip -p "$1"/lib/etcdctl-j-*.jar '*/kubernetes.schemas' | sed -n '1,2s/^# //p' >"$1/licenses/kubernetes.txt"
}

# write_trust_store FILE: Mozilla's CAs. The build's JDK may also trust the CAs of the machine that builds.
write_trust_store() {
  local files
  files=$(debian_files cas "$(uname -m)" 1 ca-certificates) || return 1
  "$JDK/bin/java" "$ROOT/packaging/lib/TrustStore.java" "$files/usr/share/ca-certificates/mozilla" "$1"
}
