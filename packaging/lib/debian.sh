# shellcheck shell=bash
# Takes files from Debian, and writes the .deb. Sourced, never run.

DEBIAN_SUITE=trixie

# debian_name ARCHITECTURE: prints the name that Debian and OCI have for it.
debian_name() { case $1 in x86_64) echo amd64 ;; aarch64) echo arm64 ;; esac; }

# debian_files NAME ARCHITECTURE DAYS PACKAGES: prints a folder with the files of these packages and of what they
# depend on. Nothing of them is run. The folder is in the user's cache, and is fetched again after so many days.
# var/lib/dpkg/status.d describes each package, for the SBOM and for image scanners.
debian_files() {
  local folder=${XDG_CACHE_HOME:-$HOME/.cache}/etcd-j/debian-$DEBIAN_SUITE-$1-$2
  if [ -z "$(find "$folder.packages" -mtime "-$3" 2>/dev/null)" ] || [ "$(<"$folder.packages")" != "$4" ]; then
    rm -rf "$folder" "$folder.packages"
    mkdir -p "$folder"
    # shellcheck disable=SC2016 # mmdebstrap's shell expands the hook
    mmdebstrap --quiet --mode=chrootless --variant=extract --architectures="$(debian_name "$2")" --include="$4" \
      --extract-hook='mkdir -p "$1/var/lib/dpkg/status.d" && for deb in "$1"/var/cache/apt/archives/*.deb; do
        dpkg-deb -f "$deb" >"$1/var/lib/dpkg/status.d/$(dpkg-deb -f "$deb" Package)" || exit; done' \
      "$DEBIAN_SUITE" "$folder" ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"} >&2 || return 1
    echo "$4" >"$folder.packages"
  fi
  echo "$folder"
}

# debian_jdk ARCHITECTURE: prints the home of Debian's JDK 25. Its links lead to the unpacked settings, not to the machine's.
debian_jdk() {
  local folder home link
  folder=$(debian_files jdk "$1" 1 openjdk-25-jdk-headless) || return 1
  home=$folder/usr/lib/jvm/java-25-openjdk-$(debian_name "$1")
  while IFS= read -r link; do
    ln -sfn "$folder$(readlink "$link")" "$link" || return 1
  done < <(find "$home" -lname '/etc/java-25-openjdk/*')
  echo "$home"
}

# write_deb TREE ARCHITECTURE VERSION FILE
write_deb() {
  local files=$1.deb program glibc maintainer="${DEBFULLNAME:-The etcd-j maintainers} <${DEBEMAIL:-maintainers@etcdj.dev}>"
  # A tilde sorts a release candidate before its release.
  local version=${3//-/\~}
  mkdir -p "$files"/{DEBIAN,etc/etcd-j,opt,usr/bin,usr/lib/{systemd/system,sysusers.d},usr/share/doc/etcd-j}
  cp -al "$1" "$files/opt/etcd-j"
  # Not under etcd's names, so that Debian's etcd can stay installed for the way back.
  for program in etcd-j etcdctl-j etcdutl-j; do ln -s "../../opt/etcd-j/bin/$program" "$files/usr/bin/"; done
  cp "$1/etc/etcd-j.yaml" "$files/etc/etcd-j/"
  cp "$1/etc/etcd-j.service" "$files/usr/lib/systemd/system/"
  cp "$1/etc/etcd-j.sysusers" "$files/usr/lib/sysusers.d/etcd-j.conf"
  cp "$1/README.md" "$files/usr/share/doc/etcd-j/"
  ln -s /opt/etcd-j/docs "$files/usr/share/doc/etcd-j/guides"
  cp "$ROOT/packaging/debian/copyright" "$files/usr/share/doc/etcd-j/"
  printf 'etcd-j (%s) unstable; urgency=medium\n\n  * See /opt/etcd-j/CHANGELOG.md.\n\n -- %s  %s\n' "$version" "$maintainer" \
    "$(date -uR -d "$RELEASE_TIME")" | gzip -9n >"$files/usr/share/doc/etcd-j/changelog.gz"
  gzip -9n <"$ROOT/packaging/debian/etcd-j.1" | install -D -m 644 /dev/stdin "$files/usr/share/man/man1/etcd-j.1.gz"
  install -D -m 644 "$ROOT/packaging/debian/lintian-overrides" "$files/usr/share/lintian/overrides/etcd-j"
  for program in etcdctl-j etcdutl-j; do
    ln -s etcd-j.1.gz "$files/usr/share/man/man1/$program.1.gz"
    # The scripts also serve etcd's names, but the shells load them only for ours.
    install -D -m 644 "$1/completions/$program.bash" "$files/usr/share/bash-completion/completions/$program"
    install -D -m 644 "$1/completions/$program.fish" "$files/usr/share/fish/vendor_completions.d/$program.fish"
  done
  cp "$ROOT"/packaging/debian/{conffiles,postinst,prerm} "$files/DEBIAN/"
  # A version after "@" is part of a name for debuggers, which the loader does not read.
  glibc=$(grep -rahoE --include='*.so' --include=java '@?GLIBC_2\.[0-9]+' "$1" | grep -v @ | sort -uV | tail -n 1)
  cat >"$files/DEBIAN/control" <<CONTROL
Package: etcd-j
Version: $version
Architecture: $(debian_name "$2")
Maintainer: $maintainer
Installed-Size: $(du -sk --apparent-size "$files" | cut -f1)
Depends: libc6 (>= ${glibc#GLIBC_}), libgcc-s1, libstdc++6, zlib1g, systemd | systemd-sysusers
Section: database
Priority: optional
Description: replicated key-value store with etcd's v3 API
 The server etcd-j, the client etcdctl-j and the offline tool etcdutl-j,
 with a Java runtime of their own.
CONTROL
  (cd "$files" && find opt usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  fix_times "$files"
  SOURCE_DATE_EPOCH=$(date -d "$RELEASE_TIME" +%s) \
    dpkg-deb --root-owner-group -Zgzip "-z${ETCDJ_GZIP_LEVEL:-9}" --build "$files" "$4" >/dev/null
  rm -rf "$files"
}
