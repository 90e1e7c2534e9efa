/** The stress tests of installing and upgrading. Those that require DIR need a built clone of an earlier release. */
import type { ProgramStressTest } from './stress-test.ts';

export const releaseTests: Readonly<Record<string, ProgramStressTest>> = {
  'debian-package': {
    does: 'Runs the archive and the package in a Debian root without Node.js, and under load upgrades it, rotates its secrets, restarts all hosts at once ten times, and purges it. Needs root.',
    passesIf:
      'no request fails, two voters are never down together, doctor names each unreadable file within a minute, scripts and backups work before the restart, the data stays, and lintian reports no error',
    minutes: 10,
    program: 'e2e/src/debian-package/main.ts',
  },
  'old-directories': {
    does: 'Opens single directories of the release built in DIR on every backend, and restores its backups.',
    passesIf: 'every session survives, although nodes are killed during a flush and during the conversion',
    minutes: 2,
    program: 'e2e/src/upgrade/directories.ts',
    requires: 'DIR',
  },
  'full-stop': {
    does: 'Upgrades three nodes of the release built in DIR with a full stop, then uses its backups and clients.',
    passesIf: 'every session survives, the missing member is named, and nodes that cannot run together are refused',
    minutes: 2,
    program: 'e2e/src/upgrade/full-stop.ts',
    requires: 'DIR',
  },
  clocks: {
    does: 'Corrects clocks that were hours or a year off, also under the release in DIR; then fails over, restarts, joins and restores.',
    passesIf: 'absolute times and earlier TTLs are right to a second, and clients of that release keep working',
    minutes: 5,
    program: 'e2e/src/clocks.ts',
    requires: 'DIR',
  },
  'clock-corrections': {
    does: 'Sets the clocks of one node and of three back by two days, also under release 0.4.0 in DIR, and corrects them in every way.',
    passesIf:
      'no session or token is lost, real downtime still ends them, and a restore undoes a start with clocks that were ahead',
    minutes: 8,
    program: 'e2e/src/clock-corrections.ts',
    requires: 'DIR',
  },
  upgrade: {
    does: 'Upgrades from 0.6.0, built in DIR, at versions 6 to 3: holds, catches up, rolls back and switches, under load; also without a hold, and with proxies of both releases, which needs systemd-socket-activate.',
    passesIf:
      'no acknowledged native or Redis write is lost, the replicas agree after every restart, and streams are refused until the switch',
    minutes: 5,
    program: 'e2e/src/upgrade/main.ts',
    requires: 'DIR',
  },
};
