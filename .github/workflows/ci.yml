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
    container:
      image: node:20-bookworm
      # An init process reaps the daemons that tests start.
      options: --init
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
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 20
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm run build
      - run: node scripts/smoke-test.mjs
