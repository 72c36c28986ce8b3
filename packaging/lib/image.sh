# shellcheck shell=bash
# Writes the image without a container engine. Sourced, never run.

# base_files ARCHITECTURE: prints a folder with what the launchers, the JVM and a UTF-8 locale need.
base_files() { debian_files base "$1" 1 base-files,bash,coreutils,findutils,libc-bin,libstdc++6,zlib1g; }

# link_programs FOLDER: fills what becomes /usr/local/bin. Manifests written for etcd find the programs by its names.
link_programs() {
  local name
  for name in etcd etcdctl etcdutl; do
    ln -s "/opt/etcd-j/bin/$name-j" "$1/$name"
    ln -s "/opt/etcd-j/bin/$name-j" "$1/$name-j"
  done
  cp "$ROOT/docker/healthcheck" "$1/etcd-j-healthcheck"
}

# make_base DEBIAN_FILES FOLDER: adds what Debian's installation scripts would, and leaves out manuals and translations.
make_base() {
  local name
  mkdir -p "$2"/{dev,etc,proc,sys,tmp,var/lib/dpkg}
  cp -a "$1/usr" "$2/"
  cp -a "$1/var/lib/dpkg/status.d" "$2/var/lib/dpkg/"
  rm -rf "$2"/usr/share/{info,lintian,locale,man}
  find "$2/usr/share/doc" -type f ! -name copyright -delete
  for name in bin lib lib64 sbin; do
    if [ -d "$2/usr/$name" ]; then ln -s "usr/$name" "$2/$name"; fi
  done
  ln -s bash "$2/usr/bin/sh"
  ln -s ../usr/lib/os-release "$2/etc/os-release"
  printf '%s\n' root:x:0:0:root:/root:/bin/bash nonroot:x:65532:65532:nonroot:/var/lib/etcd-j:/bin/bash >"$2/etc/passwd"
  printf '%s\n' root:x:0: nonroot:x:65532: >"$2/etc/group"
  echo 'hosts: files dns' >"$2/etc/nsswitch.conf"
  chmod 1777 "$2/tmp"
  fix_times "$2"
}

# add_blob LAYOUT MEDIA_TYPE: stores stdin in the layout and prints its descriptor.
add_blob() {
  local digest
  cat >"$1/blob"
  digest=$(sha256sum <"$1/blob" | cut -c1-64)
  jq -cn --arg type "application/vnd.oci.image.$2" --arg digest "sha256:$digest" --argjson size "$(wc -c <"$1/blob")" \
    '{mediaType: $type, digest: $digest, size: $size}'
  mv "$1/blob" "$1/blobs/sha256/$digest"
}

# add_layer WORK FOLDER NAME [OWNER]: packs a layer, and notes its digests before and after compression.
add_layer() {
  pack "${@:2}" >"$1/layer"
  echo "\"sha256:$(sha256sum <"$1/layer" | cut -c1-64)\"" >>"$1/diff-ids"
  compress <"$1/layer" | add_blob "$1/layout" layer.v1.tar+gzip >>"$1/layers"
  rm "$1/layer"
}

# write_image TREE ARCHITECTURE VERSION DEBIAN_FILES FILE: FILE is an OCI archive that `docker load` also reads.
# Beside NAME.image.tar it writes NAME.image-root.tar, which has the settings of etcd's image.
# The installation with its start caches stays in TREE.image/programs/opt/etcd-j.
write_image() {
  local work=$1.image architecture
  local installed=$work/programs/opt/etcd-j layout=$work/layout
  architecture=$(debian_name "$2")
  mkdir -p "$work"/{programs/{opt,usr/local/bin,var/lib/etcd},data/var/lib/{etcd,etcd-j}} "$layout/blobs/sha256"
  make_base "$4" "$work/base"
  cp -al "$1" "$installed"
  link_programs "$work/programs/usr/local/bin"
  fix_times "$work/programs"
  fix_times "$work/data"
  add_layer "$work" "$work/base" .
  add_layer "$work" "$work/programs" .
  write_archive "$work" "$architecture" "$3" -root "${5%.tar}-root.tar"
  add_layer "$work" "$work/data" var/lib/etcd 65532
  add_layer "$work" "$work/data" var/lib/etcd-j 65532
  write_archive "$work" "$architecture" "$3" '' "$5"
  rm -rf "$layout" "$work/base"
}

# write_archive WORK ARCHITECTURE VERSION SUFFIX FILE: packs the layers so far, with the settings in
# docker/configSUFFIX.json and the tag VERSIONSUFFIX.
write_archive() {
  local work=$1 architecture=$2 layout=$1/archive config manifest
  cp -al "$work/layout" "$layout"
  config=$(jq -c --arg architecture "$architecture" --arg version "$3" --arg time "$RELEASE_TIME" \
    --slurpfile layers "$work/diff-ids" '{created: $time, os: "linux", architecture: $architecture,
      config: (. + {Labels: {"org.opencontainers.image.version": $version}}),
      rootfs: {type: "layers", diff_ids: $layers}}' "$ROOT/docker/config$4.json" | add_blob "$layout" config.v1+json)
  manifest=$(jq -cs --argjson config "$config" \
    '{schemaVersion: 2, mediaType: "application/vnd.oci.image.manifest.v1+json", config: $config, layers: .}' \
    "$work/layers" | add_blob "$layout" manifest.v1+json)
  # containerd takes a name as it stands, and the kubelet asks for the full form of etcd-j:VERSION.
  jq -c --arg version "$3$4" --arg architecture "$architecture" '{schemaVersion: 2, manifests: [. + {
    platform: {os: "linux", architecture: $architecture},
    annotations: {"org.opencontainers.image.ref.name": "etcd-j:\($version)",
      "io.containerd.image.name": "docker.io/library/etcd-j:\($version)"}}]}' <<<"$manifest" >"$layout/index.json"
  echo '{"imageLayoutVersion":"1.0.0"}' >"$layout/oci-layout"
  jq -cs --argjson config "$config" --arg version "$3$4" 'def path: "blobs/" + (.digest | sub(":"; "/"));
    [{Config: ($config | path), RepoTags: ["etcd-j:\($version)"], Layers: map(path)}]' \
    "$work/layers" >"$layout/manifest.json"
  fix_times "$layout"
  pack "$layout" . >"$5"
  rm -rf "$layout"
}
