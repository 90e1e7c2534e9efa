name: Stress tests

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

env:
  # The commit of release 0.5.0, from which the tests upgrade.
  PREVIOUS_RELEASE: 1de1e80cd41b62e361a457009274a4700d548646
  # clock-corrections needs the last release that stored no record of the clocks' steps back.
  RELEASE_0_4_0: 7cd00dff46b3452b88f54f44a5a8cd402df4fc0e

jobs:
  list:
    runs-on: ubuntu-latest
    container: node:20-bookworm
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
    name: ${{ matrix.name }} ${{ matrix.route }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.list.outputs.tests) }}
    runs-on: ubuntu-latest
    container:
      image: node:20-bookworm
      options: --privileged --init
    timeout-minutes: ${{ matrix.timeoutMinutes }}
    env:
      NAME: ${{ matrix.name }}
      ROUTE: ${{ matrix.route }}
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
      - if: ${{ !matrix.needsRelease }}
        run: npm run prove -- "$NAME" ${ROUTE:+"$ROUTE"}
      - if: ${{ matrix.needsRelease }}
        run: |
          if [ "$NAME" = clock-corrections ]; then PREVIOUS_RELEASE=$RELEASE_0_4_0; fi
          git worktree add --detach /tmp/previous "$PREVIOUS_RELEASE"
          node /tmp/previous/scripts/setup.mjs
          npm run prove -- "$NAME" /tmp/previous
