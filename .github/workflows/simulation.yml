name: Simulation

on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Fresh seeds can fail without any change, so they run here and not in CI. The log ends with the seeds that failed.
  search:
    runs-on: ubuntu-latest
    container:
      image: node:24-bookworm
      options: --init
    timeout-minutes: 80
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: npm run simulate -- --minutes 60
