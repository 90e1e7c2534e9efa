name: Stress tests

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    container: node:24-bookworm
    timeout-minutes: 15
    outputs:
      tests: ${{ steps.list.outputs.tests }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          tests=$(npm run --silent prove -- --matrix)
          echo "tests=$tests" >> "$GITHUB_OUTPUT"

  # Each has a machine to itself, because most of them measure time.
  prove:
    name: ${{ matrix.name }} ${{ matrix.route }} ${{ matrix.releaseCommit }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.list.outputs.tests) }}
    runs-on: ubuntu-latest
    container:
      image: node:24-bookworm
      options: --privileged --init
    timeout-minutes: ${{ matrix.timeoutMinutes }}
    env:
      HOLDFAST_TEST_INSTALL: "1"
      NAME: ${{ matrix.name }}
      ROUTE: ${{ matrix.route }}
      RELEASE_COMMIT: ${{ matrix.releaseCommit }}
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
      - run: .ci/install-programs
      - if: ${{ !matrix.releaseCommit }}
        run: npm run prove -- "$NAME" ${ROUTE:+"$ROUTE"}
      - if: ${{ matrix.releaseCommit }}
        run: |
          git worktree add --detach /tmp/previous "$RELEASE_COMMIT"
          node /tmp/previous/scripts/setup.mjs
          npm run prove -- "$NAME" /tmp/previous

  # These need the runner's own Docker and kind, and so run outside a container.
  containers:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: compose, machine: docker }
          - { name: kubernetes, machine: kubernetes }
    runs-on: ubuntu-latest
    timeout-minutes: 210
    env:
      NAME: ${{ matrix.name }}
      MACHINE: ${{ matrix.machine }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # Six kubelets need more than the defaults.
      - run: sudo sysctl fs.inotify.max_user_instances=1024 fs.inotify.max_user_watches=524288
      - run: sudo git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: sudo e2e/lab/kind.sh /var/tmp/lab "$MACHINE"
      - run: sudo env "PATH=$PATH" .ci/with-node 24 npm run prove -- "$NAME" /var/tmp/lab
