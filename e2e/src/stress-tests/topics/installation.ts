/** The stress tests of installing and upgrading. */
import { previousCommit } from '../../../../packages/sessions/test/previous-release.ts';
import type { StressTests } from '../stress-test.ts';

export const installationTests: StressTests = {
  'npm-start': {
    does: 'Kills and freezes the leader with the printed commands, under a counter. Stops `npm start` with Ctrl-C, and with SIGTERM and SIGKILL to npm alone, SIZE times.',
    passesIf: 'the counter goes on, and no process is left',
    minutes: 1,
    smoke: '1',
    size: 1,
    load: async () => (await import('../npm-start.ts')).proveNpmStart,
  },
  adoption: {
    does: 'Installs the package with npm, pnpm, yarn and Git, and uses it from Jest and TypeScript.',
    passesIf: 'every installation works',
    minutes: 10,
    smoke: '1',
    size: 10,
    load: async () => (await import('../adoption.ts')).proveAdoption,
  },
  toolchains: {
    does: 'Installs the packed file beside bundlers, test runners, TypeScript, Bun and old frameworks, and uses a cluster from each. Arguments select cases by name.',
    passesIf:
      'each build exits by itself, each program stores and reads a session, and the package linters find nothing',
    minutes: 6,
    smoke: 'linters esbuild rollup',
    program: 'e2e/src/toolchains/main.ts',
  },
  'debian-package': {
    does: 'Runs the archive and the package in a Debian root without Node.js, and under load upgrades it, rotates its secrets, restarts all hosts at once ten times, and purges it. Needs root.',
    passesIf:
      'no request fails, two voters are never down together, doctor names each unreadable file within a minute, scripts and backups work before the restart, the data stays, and lintian reports no error',
    minutes: 10,
    program: 'e2e/src/debian-package/main.ts',
  },
  kubernetes: {
    does: 'Runs the commands of the Kubernetes pages on real kubelets, under load, in a lab from e2e/lab. Needs root and micromamba. Options: --only, --reuse-image, --lanes, --sessions.',
    passesIf:
      'every update completes, no acknowledged write is lost, no request fails while a quorum can run, every recovery brings the sessions back, the backup job stays within its memory limit, and a plain rolling update causes an outage',
    minutes: 60,
    program: 'e2e/src/kubernetes/main.ts',
    requires: 'LAB',
  },
  compose: {
    does: 'Builds the image, and stops, kills and moves the nodes of the Compose file under load, in a lab from e2e/lab. Needs root. Options: --only, --reuse-image.',
    passesIf:
      'no request fails while a quorum runs, data and backups survive `down`, and containers end at their first signal',
    minutes: 6,
    program: 'e2e/src/compose/main.ts',
    requires: 'LAB',
  },
  'old-programs': {
    does: 'Builds every release, and lets its nodes, proxies, commands and clients meet this one. The previous release holds its cluster at version 9. Option: --releases.',
    passesIf:
      'each meeting ends in a refusal that names the step, a refused node leaves its directory unchanged, and a full stop upgrades the cluster',
    minutes: 10,
    smoke: '--releases 0.1.0,0.10.0,0.11.0',
    program: 'e2e/src/upgrade/old-programs.ts',
  },
  upgrade: {
    does: 'Upgrades from 0.11.0, built in DIR, under load: holds, catches up, rolls back and switches (held); also with login records and proxies of both releases, which needs systemd-socket-activate (proxies); with --lease-reads, pauses and kills (leases); and forms a cluster of both releases (bootstrap). A second argument selects among these parts.',
    passesIf:
      'no acknowledged native or Redis write is lost, the replicas agree after every restart, no request fails through the proxies or in the session stores of either release, which share sessions and keep their limits, every history with leases is linearizable, and a rollback is refused only after the switch',
    minutes: 7,
    program: 'e2e/src/upgrade/main.ts',
    requires: 'DIR',
    releaseCommits: [previousCommit],
  },
  'old-data': {
    does: 'Builds every release, kills three of its nodes under load, and opens their directories and backups, plain and encrypted. Also opens single directories on every backend. Options: --releases, --cases, --sessions.',
    passesIf:
      'every acknowledged write survives, also a kill during a flush or the conversion; a node that cannot serve yet names the missing member, and is not ready',
    minutes: 40,
    program: 'e2e/src/old-data/main.ts',
  },
  promises: {
    does: 'Lists the commands, flags, JSON fields, metrics, routes, operations and exports of this build.',
    passesIf: 'it has everything that e2e/promises records for the last release',
    minutes: 2,
    // It has only one size.
    smoke: '--all',
    program: 'e2e/src/promises/check.ts',
  },
};
