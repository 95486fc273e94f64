# The stages of .ci/run, in parallel. release.yml calls this workflow, too.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      all:
        description: Run the slow stages even if their inputs are unchanged
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      # The tests create namespaces and cgroups, and boot systemd.
      options: --privileged --init --cgroupns=host
    strategy:
      fail-fast: false
      matrix:
        stage:
          [format, quick, system, lint, docs, compilers, core-arm, release, shipped, upgrade, seeds, simulation, crates, fuzz]
        # release.yml builds the release itself, one target in each job.
        exclude:
          - stage: ${{ inputs.all && 'release' || '' }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build the earlier releases.
          fetch-depth: 0
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ inputs.all && '--all' || '--if-changed' }} ${{ matrix.stage }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: junit-${{ matrix.stage }}
          path: target/nextest/default/junit.xml
          if-no-files-found: ignore

  # The static program must link and start with the oldest supported Rust, and with the next one.
  compiler:
    name: Rust ${{ matrix.rust }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        rust: [oldest, beta]
    steps:
      - uses: actions/checkout@v4
      - name: Install Rust
        env:
          RUST: ${{ matrix.rust }}
        run: |
          [ "$RUST" != oldest ] || RUST=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install --profile minimal "$RUST"
          rustup default "$RUST"
      - run: packaging/build-all x86_64-unknown-linux-musl
