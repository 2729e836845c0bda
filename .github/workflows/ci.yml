name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-latest
    # The scripts time out each step themselves. They install Debian packages, and the tests
    # compare respd with Debian 12's Redis.
    container:
      image: node:26-bookworm
      # An init process reaps the daemons that tests start. Container and partition tests create namespaces.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          # The full run takes earlier releases from the history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # One test clones the checkout, which belongs to another user than the container's root.
      - run: git config --global --add safe.directory '*'
      - name: Merge gate
        if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - name: Full run
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: .ci/full

  container:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - run: docker build --tag respd .
      - run: docker run --detach --name respd respd
      - run: timeout 60 sh -c 'until docker exec respd redis-cli PING | grep PONG; do sleep 1; done'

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
          node-version: 26
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm pack
      - run: node scripts/smoke-test.mjs respd-*.tgz
        shell: bash
