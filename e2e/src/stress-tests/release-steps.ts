/** What the release check runs. With the smoke runs, that is every stress test. */
import { suiteNames } from '../redis-suites/suites.ts';
import { smokeSteps } from './catalog.ts';

export interface ReleaseInputs {
  /** A built clone of the previous release. */
  readonly previous: string;
  /** The Node.js binary that goes into the package. */
  readonly runtime: string;
  /** The checkouts for `redis-suites`. */
  readonly suites: string;
  /** The directory of a lab from `e2e/lab`. */
  readonly lab: string;
}

/** Before the smoke runs, some tests run fewer rounds or cases than by default, but with the same criteria. */
export function releaseSteps({ previous, runtime, suites, lab }: ReleaseInputs): string[][] {
  const events = 'drain,kill,freeze,quorum,proxy-restart,lost-writes,planted';
  return [
    // The upgrade, the package and a lost site.
    ['upgrade', previous],
    ['old-data', previous, 'plain'],
    ['debian-package', '--runtime', runtime],
    ['adoption'],
    ['lost-site', '5000'],
    // Applications.
    ['applications', '--routes', 'proxy', '--size', 'short', '--events', events],
    ['applications', '--routes', 'cluster', '--size', 'short', '--events', 'drain,kill'],
    ['logins', '--rounds', '20'],
    ['logouts', '--rounds', '20'],
    ['login-checks'],
    ['express-rate'],
    ['stream-libraries'],
    ['messages', '--rounds', '6'],
    // Overload and slow nodes.
    ['overload', '--only', 'native,scripts,proxy-mixed'],
    ['slow-nodes', '--only', 'leader-fsync-300,leader-cpu,follower-loss'],
    // Kills and partitions.
    ['kills', '--rounds', '2'],
    ['mixed-history', '5'],
    ['slow-names'],
    ['networks', '--only', 'idle-firewall,drains'],
    // Disks and clocks.
    ['faults', '--rounds', '2'],
    ['power-cuts', '3'],
    ['temporary-data', 'transfer', 'limit'],
    ['clocks', '--only', '3603.*restart|downtime.*3'],
    // Other projects' test suites, and containers.
    ['redis-suites', suites, ...suiteNames],
    ['compose', lab],
    ['kubernetes', lab],
    ...smokeSteps,
  ];
}
