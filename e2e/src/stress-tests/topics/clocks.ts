/** The stress tests of wrong clocks and expiry. */
import { previousCommit } from '../../../../packages/sessions/test/previous-release.ts';
import type { StressTests } from '../stress-test.ts';

export const clockTests: StressTests = {
  clocks: {
    does: 'Gives one and three nodes wrong clocks or uptimes, sets them back, and corrects them while the nodes run or are stopped, also across an upgrade from 0.4.0, which it builds. With DIR, a built clone of the previous release, it runs the cases of that release instead. --only PATTERN selects cases by name.',
    passesIf:
      'no session or token is lost, absolute times are right within a minute, real downtime still counts, a restore undoes a start with clocks that were ahead, and clients of the previous release keep working',
    minutes: 14,
    smoke: '--only 3603,.-3597.*restart',
    program: 'e2e/src/clocks/main.ts',
    releaseCommits: [previousCommit],
  },
  expiries: {
    does: 'Expires 10,000 sessions within a second under load and watchers, also during a failover. Times events behind a proxy, and renews expired logins of Spring, which it installs. With --previous DIR, compares the cost of steady expiry with that release. Options: --only, --sessions, --keys.',
    passesIf:
      'each watcher gets every expiry once, in one order; p99 of other requests at most triples; 99% of the events take at most 250 ms; Spring keeps every login that is renewed 50 ms after a miss; CPU time and log growth rise by at most 10%',
    minutes: 3,
    smoke: '--only burst --sessions 500',
    program: 'e2e/src/expiries/main.ts',
  },
};
