/**
 * The stress tests that a release must pass. Some run fewer rounds or cases than by default, but with the same criteria.
 * @param previous a built clone of the previous release
 * @param runtime the Node.js binary that goes into the package
 */
export function releaseSteps(previous: string, runtime: string): string[][] {
  const events = 'drain,kill,freeze,quorum,proxy-restart,lost-writes,planted';
  return [
    // The upgrade, the package and a lost site.
    ['upgrade', previous],
    ['old-data', previous, 'plain'],
    ['debian-package', '--runtime', runtime],
    ['lost-site', '5000'],
    // Applications.
    ['applications', '--routes', 'proxy', '--size', 'short', '--events', events],
    ['applications', '--routes', 'cluster', '--size', 'short', '--events', 'drain,kill'],
    ['logins', '--rounds', '20'],
    ['logouts', '--rounds', '20'],
    ['stream-libraries'],
    ['messages', '--rounds', '6'],
    // Overload and slow nodes.
    ['overload', '--only', 'native,scripts,proxy-mixed'],
    ['slow-nodes', '--only', 'leader-fsync-300,leader-cpu,follower-loss'],
    // Kills and partitions.
    ['kills', '--rounds', '2'],
    ['mixed-history', '5'],
    // Disks and clocks.
    ['faults', '--rounds', '2'],
    ['power-cuts', '3'],
    ['clocks', '--only', '3603.*restart|downtime.*3'],
  ];
}
