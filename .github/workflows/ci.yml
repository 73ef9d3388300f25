name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    container:
      # Debian 12 has the version of Redis that the tests expect.
      image: rust:1.100-bookworm
      # Without it, servers that have ended would stay in the list of processes.
      options: --init
    # The gate may take 60 minutes. This only ends a run that hangs.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
