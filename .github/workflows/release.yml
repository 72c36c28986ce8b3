# Publishes a release when a tag "vVERSION" is pushed, CI passes on it, and its product code is qualified.
# docs/releasing.md lists the variables and secrets.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  qualified:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - run: .ci/qualify --check

  # Each architecture is built on its own machine, because only there the packages get their startup caches.
  build:
    strategy:
      matrix:
        include:
          - {arch: x86_64, runner: ubuntu-24.04, parts: archive deb image maven chart}
          - {arch: aarch64, runner: ubuntu-24.04-arm, parts: archive deb image}
    runs-on: ${{ matrix.runner }}
    env:
      PROJECT_URL: ${{ github.server_url }}/${{ github.repository }}
      DEBFULLNAME: ${{ vars.DEBFULLNAME }}
      DEBEMAIL: ${{ vars.DEBEMAIL }}
      DEBIAN_MIRROR: ${{ vars.DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25", check-latest: true}
      - run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring lintian mmdebstrap skopeo
      - run: bin/release --tag "$GITHUB_REF_NAME" --arch ${{ matrix.arch }} ${{ matrix.parts }}
      - run: sudo --preserve-env=JAVA_HOME testing/packaging/packages target/release
      - name: List what is outdated
        run: |
          cp target/release/*.cdx.json sbom.json
          packaging/outdated sbom.json >"target/release/etcd-j-${GITHUB_REF_NAME#v}-linux-${{ matrix.arch }}.outdated.txt"
      - name: Scan the SBOM
        uses: anchore/scan-action@v6
        with: {sbom: sbom.json, severity-cutoff: high, only-fixed: true, output-format: table}
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.arch }}
          path: target/release

  publish:
    needs: [ci, qualified, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
      - name: Collect the files
        run: |
          for arch in aarch64 x86_64; do (cd "$arch" && sha256sum --check SHA256SUMS); done
          mkdir files
          cp aarch64/etcd-j* files/
          cp x86_64/etcd-j* files/
          cd files && sha256sum etcd-j* >SHA256SUMS
      - name: Push the image
        if: vars.IMAGE_REPOSITORY != ''
        env:
          IMAGE: ${{ vars.IMAGE_REPOSITORY }}
          IMAGE_USER: ${{ vars.IMAGE_USER }}
          IMAGE_PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
        run: |
          version=${GITHUB_REF_NAME#v}
          docker login --username "$IMAGE_USER" --password-stdin "${IMAGE%%/*}" <<<"$IMAGE_PASSWORD"
          for suffix in '' -root; do
            tag=$IMAGE:$version$suffix
            for arch in aarch64 x86_64; do
              skopeo copy "oci-archive:files/etcd-j-$version-linux-$arch.image$suffix.tar" "docker://$tag-$arch"
            done
            docker buildx imagetools create --tag "$tag" "$tag-aarch64" "$tag-x86_64"
          done
      - name: Upload the Maven artifacts
        if: vars.MAVEN_REPOSITORY_URL != ''
        working-directory: x86_64/maven
        env:
          URL: ${{ vars.MAVEN_REPOSITORY_URL }}
          MAVEN_USER: ${{ vars.MAVEN_USER }}
          MAVEN_PASSWORD: ${{ secrets.MAVEN_PASSWORD }}
        run: |
          find dev -type f | sort | while read -r file; do
            curl --fail --silent --show-error --user "$MAVEN_USER:$MAVEN_PASSWORD" --upload-file "$file" "${URL%/}/$file"
          done
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes "See CHANGELOG.md." files/*
