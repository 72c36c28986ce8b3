# shellcheck shell=bash
# The version, the build and the Maven repository of a release. Sourced, never run.

# package_modules ARGUMENT…: packages the published modules of the current folder.
package_modules() {
  maven -Dmaven.test.skip -Dspotless.check.skip -DskipErrorProne \
    -pl etcdctl-j,etcdutl-j,testing/libraries/bom,testing/libraries/junit,testing/libraries/containers -am package "$@"
}

# source_files: prints the checkout's files that git does not ignore, each ended by a zero byte.
source_files() {
  local file
  git -C "$ROOT" ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' file; do
    if [ -e "$ROOT/$file" ]; then printf '%s\0' "$file"; fi
  done
}

# agreed_version: prints the version that the server reports. Status 1 when a pom, a page or a chart has
# another. The poms of a checkout have it with the suffix -SNAPSHOT.
agreed_version() {
  local version file found status=0
  version=$(sed -n 's/^etcd-j=//p' "$ROOT/server/src/main/resources/dev/etcdj/server/config/version.properties")
  while IFS= read -r -d '' file; do
    case /$file in
      /.ci/*) continue ;;
      */pom.xml | *.md)
        found=$(sed -n '/<artifactId>etcd-j[a-z-]*<\/artifactId>/{n;s/.*<version>\([^$]*\)<\/version>.*/\1/p}' "$ROOT/$file") ;;
      *.gradle.kts) found=$(sed -n 's/.*"dev\.etcdj:[a-z-]*:\([^"]*\)".*/\1/p' "$ROOT/$file") ;;
      */Chart.yaml) found=$(sed -En 's/^(version|appVersion): *"?([^" ]*).*/\2/p' "$ROOT/$file") ;;
      *) continue ;;
    esac
    for found in $found; do
      [ "${found%-SNAPSHOT}" = "$version" ] || { echo "$file has version $found, but the server has $version" >&2; status=1; }
    done
  done < <(source_files)
  echo "$version"
  return "$status"
}

# build_release FOLDER VERSION PREBUILT: copies the sources to FOLDER, drops -SNAPSHOT from the
# version and runs Maven there. PREBUILT, if not empty: takes the checkout's classes instead of compiling.
build_release() (
  local options=() classes
  mkdir -p "$1"
  source_files | tar -C "$ROOT" --null -T - -c | tar -C "$1" -x
  cd "$1" || exit
  take_version
  # shellcheck disable=SC2154 # take_version sets it
  echo "commit=$commit" >>server/src/main/resources/dev/etcdj/server/config/version.properties
  find . -name pom.xml -exec sed -i "s|<version>$2-SNAPSHOT<|<version>$2<|" {} +
  if [ -n "${PROJECT_URL:-}" ]; then sed -i "s|<etcdj.home>[^<]*|<etcdj.home>$PROJECT_URL|" pom.xml testing/libraries/bom/pom.xml; fi
  if [ -n "$3" ]; then
    (cd "$ROOT" && for classes in {*,testing/*,testing/libraries/*}/target/classes; do
      [ ! -d "$classes" ] || cp -a --parents "$classes" "$1"
    done)
    options=(-Dmaven.main.skip)
  fi
  package_modules "${options[@]}" org.cyclonedx:cyclonedx-maven-plugin:makeBom
)

# stage_artifacts FOLDER VERSION REPOSITORY: adds sources and Javadoc to the modules that were built in FOLDER,
# and lays them out as a Maven repository. The deploy plugin would also write into the user's local repository.
stage_artifacts() {
  local sbom module artifact to file sum
  (cd "$1" && package_modules -Prelease -Dmaven.main.skip -Dmdep.skip)
  for sbom in "$1"/{.,*,testing/*,testing/libraries/*}/target/sbom.json; do
    module=${sbom%/target/*}
    artifact=$(jq -r .metadata.component.name "$sbom")
    to=$3/dev/etcdj/$artifact/$2
    mkdir -p "$to"
    cp "$module/pom.xml" "$to/$artifact-$2.pom"
    if [ -e "$module/target/$artifact-$2.jar" ]; then
      cp "$module/target/$artifact-$2"{,-sources,-javadoc}.jar "$to/"
      cp "$sbom" "$to/$artifact-$2-cyclonedx.json"
    fi
    for file in "$to"/*; do
      for sum in md5 sha1 sha256; do "${sum}sum" <"$file" | cut -d' ' -f1 >"$file.$sum"; done
    done
  done
}
