name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-latest
    timeout-minutes: 50
    # .ci/run installs Debian packages, and the tests compare respd with Debian 12's Redis.
    # It also installs Node.js 24 and 26.
    container:
      image: node:20-bookworm
      # An init process reaps the daemons that tests start. The container tests create namespaces.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # One test clones the checkout, which belongs to another user than the container's root.
      - run: git config --global --add safe.directory '*'
      - run: .ci/run

  smoke-test:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
        # As in .ci/run: the oldest, the container image's and the newest.
        node: [20, 24, 26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm run build
      - run: node scripts/smoke-test.mjs
