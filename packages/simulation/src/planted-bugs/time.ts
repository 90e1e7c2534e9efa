import type { PlantedBug } from './planted-bug.ts';

const source = 'docs/concepts.md';

export const timeBugs: readonly PlantedBug[] = [
  {
    name: 'a step of the clocks is not recorded',
    source,
    breaks: 'absolute times stay wrong after NTP has corrected the clocks',
    patches: [
      {
        file: 'packages/replica/src/maintenance/clock-steps.ts',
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
    source: 'docs/reference/clock-rules.md',
    breaks: 'an operator who corrects slow clocks while all nodes are stopped loses every session and token',
    patches: [
      {
        file: 'packages/replica/src/time/cluster-clock.ts',
        find: 'Math.min(apparentMs, steps.uncorrectedMs())',
        replace: '0',
      },
    ],
    foundBy: ['sessions expire on time'],
  },
  {
    name: 'a first leader revises its start until a majority of the clocks agrees',
    source: 'docs/reference/clock-rules.md',
    breaks: 'enabling NTP on hosts whose clocks are behind and disagree ends every session',
    patches: [
      {
        file: 'packages/replica/src/time/cluster-clock.ts',
        find: '      const start = this.#start(monotonicMs);',
        replace: '      const start = this.#start(monotonicMs); this.isInDoubt = true;',
      },
      {
        file: 'packages/replica/src/time/cluster-clock.ts',
        find: 'else peer.observe(wallMs, nowMs);',
        replace: `else peer.observe(wallMs, nowMs);
          const readings = this.#readingsMs(nowMs);
          if (!this.isInDoubt || this.#isFollowing || readings.length < this.#members.voters().length) return;
          this.#offsetMs = Math.max(this.#offsetMs, this.#start(nowMs).startedAtMs - nowMs);
          const medianMs = readings[(readings.length - 1) >> 1];
          this.isInDoubt = readings.filter((ms) => Math.abs(ms - medianMs) <= AGREEMENT_MS).length < this.#quorum;`,
      },
    ],
    foundBy: ['sessions expire on time'],
  },
  {
    name: 'a jump of the uptime counts as a sleep',
    source: 'docs/reference/clock-rules.md',
    breaks: 'a wrong uptime on the leader ends every session',
    patches: [
      {
        file: 'packages/base/src/elapsed-time.ts',
        find: 'this.#asleepMs += confirmedMs;',
        replace: 'this.#asleepMs += asleepMs;',
      },
    ],
    foundBy: ['sessions expire on time'],
  },
  {
    name: 'a leader trusts its own sleep',
    source: 'a minority of the clocks must not move the time',
    breaks: "every session ends if the leader's uptime and wall clock jump together",
    patches: [{ file: 'packages/replica/src/time/cluster-clock.ts', find: 'sleptMs > AGREEMENT_MS', replace: 'false' }],
    foundBy: ['sessions expire on time'],
  },
];
