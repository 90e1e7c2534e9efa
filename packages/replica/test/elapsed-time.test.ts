// Tier: short
import assert from 'node:assert/strict';
import { ElapsedTime, type MachineTime } from '@holdfast/base';
import { ClusterClock } from '../src/time/cluster-clock.ts';

const NIGHT_MS = 8 * 3_600_000;

/** A machine as Linux tells it: in a sleep one clock stands still, the others go on. */
class SleepyMachine implements MachineTime {
  readonly #coarseMs: number;
  #awakeMs = 12.5;
  #uptimeMs = 86_400_000;
  #wallMs = 1_700_000_000_000;
  uptimeReads = 0;
  /** Something that happens when the uptime is asked next, before or after it is read. */
  onUptime: { readonly before?: () => void; readonly after?: () => void } = {};

  constructor(coarseMs = 10) {
    this.#coarseMs = coarseMs;
  }

  awakeMs = () => this.#awakeMs;
  wallMs = () => Math.floor(this.#wallMs);

  uptimeMs = () => {
    const { before, after } = this.onUptime;
    this.onUptime = {};
    this.uptimeReads += 1;
    before?.();
    const uptimeMs = Math.floor(this.#uptimeMs / this.#coarseMs) * this.#coarseMs;
    after?.();
    return uptimeMs;
  };

  pass(durationMs: number): void {
    this.#awakeMs += durationMs;
    this.sleep(durationMs);
  }

  sleep(durationMs: number): void {
    this.#uptimeMs += durationMs;
    this.#wallMs += durationMs;
  }

  setWall(byMs: number): void {
    this.#wallMs += byMs;
  }
}

function assertAbout(actualMs: number, expectedMs: number, byMs: number): void {
  assert.ok(Math.abs(actualMs - expectedMs) <= byMs, `${actualMs} ms instead of ${expectedMs} ms`);
}

describe('elapsed time', () => {
  for (const coarseMs of [10, 1_000]) {
    it(`counts a night that the machine slept, at once, where its uptime is ${coarseMs} ms coarse`, () => {
      const machine = new SleepyMachine(coarseMs);
      const elapsed = new ElapsedTime(machine);
      for (let day = 1; day <= 5; day += 1) {
        const startMs = elapsed.nowMs();
        machine.pass(700);
        machine.sleep(NIGHT_MS);
        assertAbout(elapsed.nowMs() - startMs, NIGHT_MS + 700, coarseMs);
      }
    });

    it(`is exact while the machine is awake, where its uptime is ${coarseMs} ms coarse`, () => {
      const machine = new SleepyMachine(coarseMs);
      const elapsed = new ElapsedTime(machine);
      const startMs = elapsed.nowMs();
      for (let i = 0; i < 2_000; i += 1) {
        machine.pass(17.25);
        assert.equal(elapsed.nowMs() - startMs, (i + 1) * 17.25);
      }
    });
  }

  it('counts nothing when the wall clock is set, forward or back', () => {
    const machine = new SleepyMachine();
    const elapsed = new ElapsedTime(machine);
    const startMs = elapsed.nowMs();
    for (const byMs of [NIGHT_MS, -NIGHT_MS, 3_000, -3_000]) {
      machine.setWall(byMs);
      machine.pass(5);
      elapsed.nowMs();
    }
    assert.equal(elapsed.nowMs() - startMs, 20);
  });

  for (const shownMs of [0, 60_000, -60_000]) {
    it(`counts a jump of the uptime only as far as the wall clock, which shows ${shownMs} ms, confirms it`, () => {
      const machine = new SleepyMachine();
      const elapsed = new ElapsedTime(machine);
      const startMs = elapsed.nowMs();
      machine.sleep(NIGHT_MS);
      machine.setWall(shownMs - NIGHT_MS);
      elapsed.nowMs();
      machine.pass(1_000);
      assertAbout(elapsed.nowMs() - startMs, Math.max(0, shownMs) + 1_000, 10);
      assertAbout(elapsed.unconfirmedSleepMs, NIGHT_MS - Math.max(0, shownMs), 10);
    });
  }

  it('counts a pause of the process once, wherever it occurs', () => {
    const pause = (machine: SleepyMachine) => () => machine.pass(NIGHT_MS);
    for (const when of ['before', 'after'] as const) {
      const machine = new SleepyMachine();
      const elapsed = new ElapsedTime(machine);
      const startMs = elapsed.nowMs();
      machine.onUptime = { [when]: pause(machine) };
      machine.pass(1_000);
      elapsed.nowMs();
      for (let i = 0; i < 5; i += 1) {
        machine.pass(1_000);
        assert.equal(elapsed.nowMs() - startMs, NIGHT_MS + (i + 2) * 1_000, `${when} the uptime was read`);
      }
    }
  });

  it('reads the uptime, which is expensive, about once a second', () => {
    const machine = new SleepyMachine();
    const elapsed = new ElapsedTime(machine);
    for (let i = 0; i < 10_000; i += 1) {
      machine.pass(1);
      elapsed.nowMs();
    }
    assert.ok(machine.uptimeReads <= 11, `${machine.uptimeReads} times in 10 s`);
  });
});

describe('cluster time after a suspend or a clock step', () => {
  /** The leader's clock of three machines that sleep, and are set, alike. */
  function leading(machine: SleepyMachine): { nowMs: () => number } {
    const elapsed = new ElapsedTime(machine);
    const after = () => assert.fail('nothing waits here');
    const clock = new ClusterClock({ monotonicMs: () => elapsed.nowMs(), wallMs: machine.wallMs, after }, 0, {
      nodeId: 1,
      voters: () => [1],
      steps: { stoppedAtMs: 0, wallOffsetMs: () => 0, uncorrectedMs: () => 0 },
    });
    clock.lead(1);
    return {
      nowMs: () => {
        for (const peer of [2, 3]) clock.observePeerWall(peer, machine.wallMs());
        return clock.nowMs();
      },
    };
  }

  it('all machines slept for a night: the time of the cluster is right at once, not behind for days', () => {
    const machine = new SleepyMachine(1_000);
    const clock = leading(machine);
    machine.pass(60_000);
    clock.nowMs();
    machine.sleep(NIGHT_MS);
    assertAbout(clock.nowMs(), machine.wallMs(), 2_000);
  });

  it('all wall clocks were set by hours at once: a session of half an hour ends three minutes too early or late', () => {
    for (const byMs of [NIGHT_MS, -NIGHT_MS]) {
      const machine = new SleepyMachine();
      const clock = leading(machine);
      const startMs = clock.nowMs();
      machine.setWall(byMs);
      for (let second = 0; second < 1_800; second += 1) {
        machine.pass(1_000);
        clock.nowMs();
      }
      assertAbout(clock.nowMs() - startMs, 1_800_000, 180_000);
    }
  });
});
