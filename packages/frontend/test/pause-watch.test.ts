// Tier: short
import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { isLateWrite, lateWrite, proposalValidity, Sender } from '../src/requests/late-writes.ts';
import { PauseWatch } from '../src/requests/pause-watch.ts';

/** A process that can be blocked, with its `PauseWatch`. */
class Process {
  readonly timers = new ManualClock();
  #blockedMs = 50_000;
  #cpuMs = 7_000;
  readonly pauses = new PauseWatch({
    monotonicMs: () => this.nowMs,
    cpuMs: () => this.#cpuMs,
    wallMs: () => 0,
    after: (delayMs, run) => this.timers.after(delayMs, run),
  });

  constructor(start: 'start' | 'startAfterPause' = 'start') {
    this.pauses[start]();
  }

  get nowMs(): number {
    return this.timers.monotonicMs() + this.#blockedMs;
  }

  /** Lets time pass without timers, and returns the delay that the watch then reports. */
  block(durationMs: number, cpuMs = 0): number {
    this.#blockedMs += durationMs;
    this.#cpuMs += cpuMs;
    return this.pauses.delayMs(this.nowMs);
  }

  /** How long it takes from now to catch up. The first tick is due after 100 ms. */
  async catchUpMs(withinMs = 1_000): Promise<number | undefined> {
    const startMs = this.nowMs;
    let tookMs: number | undefined;
    this.pauses.onCaughtUp = () => {
      tookMs = this.nowMs - startMs;
    };
    await this.timers.pass(withinMs);
    return tookMs;
  }
}

describe('a pause of the process', () => {
  const gaps = [
    { gapMs: 119, cpuMs: 0, unreadMs: 0, kind: 'no' },
    { gapMs: 120, cpuMs: 0, unreadMs: 120, kind: 'no' },
    { gapMs: 349, cpuMs: 0, unreadMs: 349, kind: 'no' },
    { gapMs: 350, cpuMs: 0, unreadMs: 350, kind: 'a short' },
    { gapMs: 850, cpuMs: 1, unreadMs: 849, kind: 'a short' },
    { gapMs: 850, cpuMs: 0, unreadMs: 850, kind: 'a long' },
    { gapMs: 2_000, cpuMs: 1_900, unreadMs: 0, kind: 'no' },
  ];
  for (const { gapMs, cpuMs, unreadMs, kind } of gaps) {
    it(`is told from work: ${gapMs} ms with ${cpuMs} ms of CPU time are ${kind} pause`, () => {
      const node = new Process();
      assert.equal(node.block(gapMs, cpuMs), kind === 'no' ? 0 : gapMs);
      const { isCatchingUp, wasLong, computedMs } = node.pauses;
      assert.deepEqual([isCatchingUp, wasLong, computedMs], [kind !== 'no', kind === 'a long', cpuMs]);
      assert.equal(node.pauses.unreadMs(node.nowMs), unreadMs);
    });
  }

  it('counts as unread time until 20 ms after the late tick', async () => {
    const node = new Process();
    node.block(100);
    await node.timers.pass(119);
    assert.equal(node.pauses.unreadMs(node.nowMs), 200);
    await node.timers.pass(1);
    assert.equal(node.pauses.unreadMs(node.nowMs), 0);
  });

  it('is assumed by a process that inherits its listener', async () => {
    const node = new Process('startAfterPause');
    assert.deepEqual([node.block(0), await node.catchUpMs()], [1_000, 50]);
  });

  const catchUps = [
    { pauseMs: 2_000, hasPeers: true, holdsWrite: true, tookMs: 180 },
    { pauseMs: 60_000, hasPeers: true, holdsWrite: true, tookMs: 500 },
    { pauseMs: 800, hasPeers: false, holdsWrite: true, tookMs: 132 },
    { pauseMs: 800, hasPeers: true, holdsWrite: false, tookMs: 132 },
    { pauseMs: 800, hasPeers: true, holdsWrite: true, tookMs: 356 },
  ];
  it('is followed by five ticks, and by more while the client of a held write may be failing over', async () => {
    for (const { pauseMs, hasPeers, holdsWrite, tookMs } of catchUps) {
      const node = new Process();
      if (hasPeers) node.pauses.hasPeers = () => true;
      node.block(pauseMs);
      if (holdsWrite) node.pauses.afterCatchUp({ isLate: () => false, resume: () => {} });
      assert.equal(await node.catchUpMs(), tookMs);
    }
  });

  it('counts from the first of two pauses, and leaves 15 s for a backlog after the second', async () => {
    const node = new Process();
    node.pauses.waitFor(() => true);
    node.block(10_000);
    assert.deepEqual([node.block(20_000), await node.catchUpMs(16_000)], [30_000, 15_000]);
  });

  it('adds only its own length to a running catch-up, and brief work counts as none', async () => {
    const node = new Process();
    node.pauses.waitFor(() => true);
    node.block(100, 100);
    assert.equal(node.pauses.computedMs, 0);
    node.block(20_000);
    await node.timers.pass(14_000);
    node.block(20_000);
    assert.equal(await node.catchUpMs(), 1_000);
  });

  it('holds no write and is no longer detected once the node stops', () => {
    const node = new Process();
    const refusals: boolean[] = [];
    node.block(2_000);
    node.pauses.afterCatchUp({ isLate: () => false, resume: (mustRefuse) => refusals.push(mustRefuse) });
    node.pauses.stop();
    assert.deepEqual(
      [refusals, node.timers.pending, node.block(2_000), node.pauses.unreadMs(node.nowMs)],
      [[false], 0, 0, 0],
    );
  });
});

describe('the sender of a write', () => {
  let node: Process;
  let sender: Sender;
  let events: string[];
  beforeEach(() => {
    [node, events] = [new Process(), []];
    node.block(1_000, 1_000);
    sender = new Sender(node.pauses, node.nowMs);
    sender.onGiveUp = () => events.push('gave up');
  });

  /** A number is a wait in milliseconds. A request may have been in its socket for 250 ms unnoticed. */
  const histories: readonly [readonly (number | 'close' | 'reset' | 'progress' | 'disconnect')[], string][] = [
    [[3_001], 'is waiting'],
    [[600, 'close', 2_400], 'has closed'],
    [[600, 'close', 2_401], 'is late'],
    [[601, 'close'], 'gave up'],
    [[601, 'close', 'reset', 'disconnect'], 'gave up'],
    [[600, 'progress', 850, 'close'], 'has closed'],
    [['close', 2_000, 'progress', 2_000, 'close'], 'has closed'],
    [['reset', 'close', 2_000, 'progress', 2_000], 'is late'],
    [['close', 'reset', 2_000, 'progress', 2_000], 'is late'],
    [['disconnect'], 'gave up'],
  ];
  for (const [steps, state] of histories) {
    it(`${state} after ${steps.join(', ')}`, async () => {
      for (const step of steps) {
        if (typeof step === 'number') await node.timers.pass(step);
        else if (step === 'progress') sender.onProgress(node.nowMs);
        else if (step === 'disconnect') sender.onDisconnected();
        else sender.onClose(node.nowMs, step === 'reset');
      }
      assert.equal(sender.hasClosed, state !== 'is waiting');
      assert.equal(sender.isLate(node.nowMs), state === 'is late' || state === 'gave up');
      assert.deepEqual(events, state === 'gave up' ? [state] : []);
    });
  }

  it('is disconnected once, after its last write in flight', () => {
    sender.onWriteStart();
    sender.onWriteStart();
    sender.disconnect(() => events.push('closed'));
    sender.onWriteEnd();
    assert.equal(events.length, 0);
    sender.onWriteEnd();
    sender.onWriteStart();
    sender.onWriteEnd();
    assert.deepEqual(events, ['gave up', 'closed']);
  });

  it('waits for the catch-up only if it may have given up', () => {
    node.block(600);
    assert.deepEqual([sender.awaitsCatchUp(node.nowMs), sender.awaitsCatchUp(node.nowMs + 1)], [false, true]);
  });

  it('gives a new leader more time, but only once it has outlasted a short timeout', async () => {
    const startMs = node.nowMs;
    for (const [waitMs, expected] of [
      [500, startMs + 950],
      [600, 'later'],
      [100, startMs + 2_150],
    ] as const) {
      await node.timers.pass(waitMs);
      assert.equal(sender.validity(node.nowMs, node.nowMs), expected);
    }
  });

  for (const [unreadMs, validMs] of [
    [300, 650],
    [850, 250],
    [851, 950],
  ] as const) {
    it(`leaves ${validMs} ms to the first proposal of a request that was unread for ${unreadMs} ms`, () => {
      node = new Process();
      node.block(unreadMs);
      const { nowMs } = node;
      sender = new Sender(node.pauses, nowMs);
      const after = (passedMs: number) => sender.lessUnreadTime(nowMs + 950, nowMs + passedMs);
      assert.deepEqual([after(0), after(validMs - 1)], [nowMs + validMs, nowMs + validMs]);
      if (validMs < 950) assert.equal(after(validMs), 'later');
      sender.onProgress(nowMs);
      assert.equal(after(0), nowMs + validMs);
    });
  }

  for (const [steps, isLate] of [
    [['progress', 500], true],
    [['pause', 'progress', 'progress'], true],
    [[1_000, 'progress'], false],
    [['write', 300, 'progress', 200], false],
  ] as const) {
    it(`${isLate ? 'gave up' : 'is served'} if it closes after 500 ms in the socket and ${steps.join(', ')}`, async () => {
      node = new Process();
      node.block(500);
      sender = new Sender(node.pauses, node.nowMs);
      for (const step of steps) {
        if (typeof step === 'number') await node.timers.pass(step);
        else if (step === 'pause') node.block(500);
        else if (step === 'write') sender.onWriteStart();
        else sender.onProgress(node.nowMs);
      }
      sender.onClose(node.nowMs, false);
      assert.equal(sender.isLate(node.nowMs), isLate);
    });
  }

  it('lets no proposal outlast a common timeout by more than 100 ms', () => {
    const expiries = {
      850: 950,
      1150: 1_400,
      1575: 1_900,
      1576: 2_100,
      1999: 2_100,
      2000: 2_750,
      2500: 3_100,
      3000: 4_750,
    };
    for (const [waitedMs, untilMs] of Object.entries(expiries))
      assert.equal(proposalValidity(7, 7 + Number(waitedMs)), 7 + untilMs);
  });

  it('fails a late write with an error that listeners can tell from others', () => {
    const errors = [new RequestError(lateWrite), new RequestError({ ...lateWrite }), undefined];
    assert.deepEqual(errors.map(isLateWrite), [true, false, false]);
  });
});
