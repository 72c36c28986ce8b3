# Runs .ci/run on each change, and its long form each night.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    steps:
      # The checks of the API and of new files compare with earlier commits.
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25"}
      - uses: actions/setup-go@v5
        with: {go-version-file: testing/oracle/go.mod, cache: false}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      # The steps install packages, mount file systems and start a container engine.
      - run: sudo --preserve-env=JAVA_HOME env "PATH=$PATH" .ci/run ${{ github.event_name == 'schedule' && '--long' || '' }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: target/ci
