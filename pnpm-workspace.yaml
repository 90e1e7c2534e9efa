packages:
  - packages/*
  - packages/adapters/*
  - bench
  - e2e
  - test-kit
  - examples/*

# The exact package manager is named in package.json (devEngines); never let it replace itself.
pmOnFail: ignore

# `npx holdfast` runs the command of this clone.
publicHoistPattern:
  - "@holdfast/cli"

# Prebuilt binaries ship inside these packages: no install script needs to run.
allowBuilds:
  classic-level: false
  esbuild: false
  msgpackr-extract: false
  # Wanted by the test suite for Keyv, which only its own stores need.
  sqlite3: false
