# Publishes the files of packaging/release for a tag vVERSION, once every check has passed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

# The files of the latest release are an apt repository. packaging/README.md explains its key.
env:
  LATIDO_APT_URL: ${{ github.server_url }}/${{ github.repository }}/releases/latest/download
  LATIDO_APT_PUBLIC_KEY: ${{ vars.LATIDO_APT_PUBLIC_KEY }}

jobs:
  checks:
    uses: ./.github/workflows/ci.yml
    with:
      all: true

  build:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      matrix:
        part:
          - x86_64-unknown-linux-musl
          - aarch64-unknown-linux-musl
          - armv7-unknown-linux-musleabihf
          - arm-unknown-linux-musleabihf
          - firmware
    steps:
      - uses: actions/checkout@v6
      - run: packaging/release --tag "$GITHUB_REF_NAME"
      - run: rustup update --no-self-update stable && rustup default stable
      - run: packaging/release ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        with:
          name: dist-${{ matrix.part }}
          path: target/dist
          if-no-files-found: error

  # README's other way to build, in the real images. The full run has only stand-ins for them.
  cross:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      matrix:
        target:
          - x86_64-unknown-linux-musl
          - aarch64-unknown-linux-musl
          - armv7-unknown-linux-musleabihf
          - arm-unknown-linux-musleabihf
    steps:
      - uses: actions/checkout@v6
      - run: rustup update --no-self-update stable && rustup default stable
      - run: cargo install --locked cross --version 0.2.5
      - run: cross run --locked --release --target ${{ matrix.target }} --bin latido -- --version

  publish:
    needs: [checks, build, cross]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v8
        with:
          pattern: dist-*
          merge-multiple: true
          path: target/dist
      - run: packaging/release repository checksums
        env:
          LATIDO_APT_SECRET_KEY: ${{ secrets.LATIDO_APT_SECRET_KEY }}
      - name: Publish, with the first section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { sections++; next } sections == 1' CHANGELOG.md >target/notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file target/notes.md target/dist/*
