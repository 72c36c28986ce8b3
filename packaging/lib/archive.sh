# shellcheck shell=bash
# Archives that have the same bytes for the same files, with GNU's tar or BSD's. Sourced, never run.

# The time of all files in a release. It equals project.build.outputTimestamp in pom.xml.
RELEASE_TIME=2026-01-01T00:00:00Z

# fix_times FOLDER
fix_times() { find "$1" -exec touch -h -d "$RELEASE_TIME" {} +; }

# pack FOLDER NAME [OWNER]: writes a tar of FOLDER/NAME to stdout. OWNER: user and group number, default 0.
pack() (
  local owner=(--uid "${3:-0}" --gid "${3:-0}")
  case $(tar --version) in *'GNU tar'*) owner=(--owner "${3:-0}" --group "${3:-0}") ;; esac
  cd "$1" || exit
  # Without the variable, macOS adds a file for each extended attribute.
  find "$2" -print0 | LC_ALL=C sort -z |
    COPYFILE_DISABLE=1 tar -c -f - --format ustar --numeric-owner "${owner[@]}" --no-recursion --null -T -
)

# compress: gzip from stdin to stdout, at the level ETCDJ_GZIP_LEVEL (default: 9).
compress() { gzip -n "-${ETCDJ_GZIP_LEVEL:-9}"; }

# write_chart FOLDER FILE: the archive that `helm package` makes, with fixed times. FOLDER is for scratch files.
write_chart() {
  mkdir "$1"
  cp -R "$ROOT/deploy/helm/etcd-j" "$1/"
  cp "$ROOT/LICENSE" "$1/etcd-j/"
  chmod -R u=rwX,go=rX "$1"
  fix_times "$1"
  pack "$1" etcd-j | compress >"$2"
}
