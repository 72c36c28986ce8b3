# shellcheck shell=bash
# The manual of a release. Sourced, never run.

# copy_manual FOLDER: copies the pages of $ROOT, and the files that they tell an operator to apply. A release has no
# sources, so a link to one becomes text.
copy_manual() (
  cp -R "$ROOT"/{LICENSE,CHANGELOG.md,docs,deploy} "$1/"
  mkdir -p "$1/docker"
  cp -R "$ROOT/docker/kubernetes" "$1/docker/"
  cd "$1" || exit
  find CHANGELOG.md docs deploy docker -name '*.md' | while IFS= read -r page; do
    find LICENSE CHANGELOG.md docs deploy docker | awk -v page="$page" -f "$ROOT/packaging/lib/unlink.awk" >"$page.new" &&
      mv "$page.new" "$page" || exit
  done
)
