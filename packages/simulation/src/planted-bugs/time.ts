import type { PlantedBug } from './planted-bug.ts';

const source = 'docs/concepts.md';

export const timeBugs: readonly PlantedBug[] = [
  {
    name: 'a step of the clocks is not recorded',
    source,
    breaks: 'absolute times stay wrong after NTP has corrected the clocks',
    patches: [
      {
        file: 'packages/replica/src/upkeep/clock-steps.ts',
        find: 'isLeader() ? clusterClock.steppedWallOffsetMs() : undefined',
        replace: 'undefined',
      },
    ],
    foundBy: ['liveness'],
  },
  {
    name: 'a first leader ignores a step that only its log has',
    source,
    breaks: 'after a restart of all nodes, the step counts as downtime, and sessions expire early',
    patches: [
      {
        file: 'packages/replica/src/time/recorded-steps.ts',
        find: 'this.#read(log, appliedIndex + 1, log.lastIndex());',
        replace: '',
      },
    ],
    options: { faults: ['crash-after-step'], nodes: 3, seconds: 8, workload: 'restores', faultEveryMs: 2_000 },
    foundBy: ['sessions expire on time'],
  },
  {
    name: 'a start counts the correction of a step back as downtime',
    source: 'docs/operating/clocks.md',
    breaks: 'an operator who corrects slow clocks while all nodes are stopped loses every session and token',
    patches: [
      {
        file: 'packages/replica/src/time/cluster-clock.ts',
        find: 'this.wallOffsetMs + members.steps.uncorrectedMs()',
        replace: 'this.wallOffsetMs',
      },
    ],
    foundBy: ['sessions expire on time'],
  },
];
