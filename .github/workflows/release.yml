# A tag publishes a release, the site and the crates. Started by hand on a branch, it does all but publish.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  workflow_dispatch:

permissions: {}

concurrency: release

jobs:
  gate:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  site:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: The tag has the version of Cargo.toml
        if: github.ref_type == 'tag'
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/site site
      - uses: actions/upload-pages-artifact@v4
        with:
          path: site
          retention-days: 7
      - uses: actions/upload-artifact@v7
        with:
          name: webassembly
          path: src/learn/web/page/engine.js
          if-no-files-found: error

  build:
    needs: site
    strategy:
      fail-fast: false
      matrix:
        include:
          # The container decides which glibc the packages need.
          - { system: linux, runner: ubuntu-latest, container: "rust:1.100-bookworm", python: python3 }
          - { system: macos, runner: macos-latest, container: "", python: python3 }
          - { system: windows, runner: windows-latest, container: "", python: python }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 150
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: webassembly
          path: src/learn/web/page
      - if: matrix.container != ''
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update -q && apt-get install -q -y python3-venv
      - if: matrix.container == ''
        run: rustup default 1.100
      - run: ${{ matrix.python }} .ci/release files
      - uses: actions/upload-artifact@v7
        with:
          name: files-${{ matrix.system }}
          path: files
          if-no-files-found: error

  try:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          # This container has no Rust.
          - { system: linux, runner: ubuntu-latest, container: "debian:12", python: python3 }
          - { system: macos, runner: macos-latest, container: "", python: python3 }
          - { system: windows, runner: windows-latest, container: "", python: python }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - if: matrix.container != ''
        run: apt-get update -q && apt-get install -q -y git libatomic1 python3-venv tmux
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: files-${{ matrix.system }}
          path: files
      - run: ${{ matrix.python }} .ci/try-packages files digests
      - uses: actions/upload-artifact@v7
        with:
          name: digests-${{ matrix.system }}
          path: digests
          if-no-files-found: error

  compare:
    needs: try
    runs-on: ubuntu-latest
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: digests-*
          path: digests
          merge-multiple: true
      - run: .ci/same-digests digests

  publish-files:
    if: github.ref_type == 'tag'
    needs: [gate, compare]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*
          merge-multiple: true
      # Each system's list has only its own files.
      - run: sha256sum slotscope* >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes slotscope* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  # Cargo publishes each crate after those that it depends on.
  publish-crates:
    if: vars.PUBLISH_CRATES == 'true'
    needs: publish-files
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    timeout-minutes: 150
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: cargo publish --locked --workspace
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}

  publish-site:
    needs: publish-files
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: deployment
