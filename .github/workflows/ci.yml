# Runs .ci/run on each change and before a release, and its long form each night.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  # The long form exceeds the six hours that a job may take, so each of its steps is a job.
  plan:
    runs-on: ubuntu-24.04
    outputs:
      arguments: ${{ steps.long.outputs.arguments || '[""]' }}
    steps:
      - uses: actions/checkout@v4
      - id: long
        if: github.event_name == 'schedule'
        shell: bash
        run: >-
          .ci/run --long --list | cut -d' ' -f1 | grep -vxE 'install|prefetch|build|unreached|package|soak' |
          jq -Rnr '"arguments=\([inputs | "--long " + .])"' >>"$GITHUB_OUTPUT"
  run:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        arguments: ${{ fromJSON(needs.plan.outputs.arguments) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    steps:
      # The checks of the API and of new files compare with earlier commits.
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25"}
      - uses: actions/setup-go@v5
        with: {go-version-file: testing/kit/oracle/go.mod, cache: false}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      # The downloads belong to root, whose home the action cannot read, so it caches an archive of them.
      - id: downloads
        uses: actions/cache@v4
        with:
          path: ${{ runner.temp }}/downloads.tar
          key: downloads-${{ hashFiles('**/pom.xml', '**/go.sum', '**/package-lock.json', '.ci/tools/*.txt', '.ci/steps') }}
          restore-keys: downloads-
      - name: Unpack the downloads
        working-directory: ${{ runner.temp }}
        run: if [ -e downloads.tar ]; then sudo tar -C /root -xf downloads.tar && rm downloads.tar; fi
      # The steps install packages, mount file systems and start a container engine.
      - run: >-
          sudo --set-home --preserve-env=JAVA_HOME env "PATH=$PATH" CONDA_PKGS_DIRS=/root/.cache/conda
          .ci/run ${{ matrix.arguments }}
      - name: Pack the downloads
        if: steps.downloads.outputs.cache-hit != 'true' && matrix.arguments == ''
        working-directory: ${{ runner.temp }}
        run: >-
          sudo tar -C /root -cf downloads.tar --ignore-failed-read --exclude=.m2/repository/dev/etcdj
          .m2/repository go/pkg/mod/cache/download .npm .cache/pip .cache/conda
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: target/ci
