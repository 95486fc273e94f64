# The merge check for each change. The full run, with its stages in parallel, every night and when
# release.yml calls this workflow.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:
    inputs:
      all:
        description: The full run instead of the merge check
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create namespaces and cgroups, and boot systemd.
      options: --privileged --init --cgroupns=host
    strategy:
      fail-fast: false
      matrix:
        # The stages marked `f` in tests/stages, but for `debian-13` and `cross`.
        stage: >-
          ${{ fromJSON((inputs.all || github.event_name == 'schedule')
          && '["format", "lint", "dependencies", "docs", "book", "compilers", "core-arm", "release",
          "quick", "system", "shipped", "upgrade", "simulation", "fuzz"]'
          || '["merge-check"]') }}
        # release.yml builds the release itself, one target in each job.
        exclude:
          - stage: ${{ inputs.all && 'release' || '' }}
    env:
      # Stages that deny warnings use a fixed release, so that a new lint blocks nothing.
      RUSTUP_TOOLCHAIN: >-
        ${{ contains(fromJSON('["merge-check", "format", "lint", "docs"]'), matrix.stage)
        && '1.95.0' || 'stable' }}
    steps:
      - name: Add loop devices, because new ones do not appear in a container's /dev
        run: for n in $(seq 0 127); do [ -e "/dev/loop$n" ] || mknod "/dev/loop$n" b 7 "$n"; done
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the release in tests/releases.
          fetch-depth: 0
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ matrix.stage != 'merge-check' && format('--all {0}', matrix.stage) || '' }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: junit-${{ matrix.stage }}
          path: target/nextest/*/junit.xml
          if-no-files-found: ignore
      - uses: actions/upload-artifact@v7
        if: ${{ matrix.stage == 'book' }}
        with:
          name: book
          path: target/book

  # The static program must link and start with the oldest supported Rust, and with the next one.
  compiler:
    name: Rust ${{ matrix.rust }}
    if: ${{ inputs.all || github.event_name == 'schedule' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # A fault of the beta fails the nightly run, but not a release.
    continue-on-error: ${{ matrix.rust == 'beta' && github.event_name != 'schedule' }}
    strategy:
      fail-fast: false
      matrix:
        rust: [oldest, beta]
    steps:
      - uses: actions/checkout@v6
      - name: Install Rust
        env:
          RUST: ${{ matrix.rust }}
        run: |
          [ "$RUST" != oldest ] || RUST=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install --profile minimal "$RUST"
          rustup default "$RUST"
      - run: packaging/build-all x86_64-unknown-linux-musl
