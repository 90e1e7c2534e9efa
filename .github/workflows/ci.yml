name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.command }} from Node.js ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { node: "20", command: .ci/run }
          # .ci/run uses a recent release of Node.js 20. This is the oldest supported one.
          - { node: "20.19.0", command: npm test }
          # .ci/run runs only the long tier on the Node.js of the packages.
          - { node: "24", command: npm test }
    runs-on: ubuntu-latest
    # The tests install Debian's packages, mount file systems and create network namespaces.
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init
    timeout-minutes: 90
    env:
      ETCD_RAFT_TESTDATA: /tmp/etcd-raft-testdata
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/etcd-transcripts "$ETCD_RAFT_TESTDATA"
      - run: ${{ matrix.command }}
