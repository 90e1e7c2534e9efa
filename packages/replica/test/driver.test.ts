// Tier: short
import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { decodeBatch, encodeBatch } from '@holdfast/protocol';
import { type EntryType, type Message, type NodeId, RawNode, type SnapshotMeta } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import { MemoryDisk } from '@holdfast/storage';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { message } from '../../raft/test/message.ts';
import { Driver } from '../src/driver/driver.ts';
import { raftLogView } from '../src/driver/raft-log-view.ts';
import { Applier } from '../src/state/applier.ts';
import { ClusterClock } from '../src/time/cluster-clock.ts';
import { bootstrappedLog } from './bootstrapped-log.ts';

const times = { logTimeMs: 0, wallMs: 0 };

function confOf(voters: NodeId[]): SnapshotMeta['conf'] {
  return { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
}

/** A driver over a real core and log; what it applies is only noted. */
async function startDriver(nodeId: NodeId, voters: NodeId[]) {
  const clock = new ManualClock();
  const disk = new MemoryDisk();
  const conf = confOf(voters);
  const log = await bootstrappedLog(disk, { nodeId, base: { index: 1, term: 1, conf } });
  const machine = { appliedIndex: 1, appliedTerm: 1, logTimeMs: 0, conf } as unknown as SessionMachine;
  const sent: Message[][] = [];
  const events: string[] = [];
  const fatal: Error[] = [];
  const installs: { meta: SnapshotMeta; done: () => void; fail: (error: Error) => void }[] = [];
  const raft = new RawNode({
    id: nodeId,
    electionTicks: 10,
    heartbeatTicks: 2,
    log: raftLogView(log, () => machine),
    applied: 1,
    random: () => 0.5,
  });
  const applier = new Applier({
    clock,
    heartbeats: { pauseFor: (sizeBytes): Promise<void> | undefined => driver.heartbeats.pauseFor(sizeBytes) },
    isBehind: () => false,
    finishRestore: () => Promise.resolve(),
    onRestored: () => {},
    machine: () => machine,
    nowMs: () => clock.monotonicMs(),
    soon: queueMicrotask,
    applyConfChange: (change) => raft.applyConfChange(change),
    onApplied: () => {},
    onConfChange: () => {},
    onFatal: (error) => fatal.push(error as Error),
  });
  Object.assign(machine, {
    restores: { isMoving: false },
    apply({ index, payload }: { index: number; payload: Uint8Array }) {
      Object.assign(machine, { appliedIndex: index });
      const timeMs = payload.length === 0 ? '' : ` at ${decodeBatch(payload).header.timeMs}`;
      events.push(`applied ${index}${timeMs}`);
      return { index, header: undefined, replies: [] };
    },
  });
  const clusterClock = new ClusterClock(clock, 0, {
    nodeId: 1,
    voters: () => [1],
    steps: { stoppedAtMs: 0, wallOffsetMs: () => 0, uncorrectedMs: () => 0 },
  });
  const driver: Driver = new Driver({
    environment: {
      clock,
      random: () => 0.5,
      randomBytes: (count) => new Uint8Array(count),
      soon: queueMicrotask,
      report: (level, text) => events.push(`${level}: ${text}`),
      meters: new Meters(() => clock.monotonicMs()),
    },
    raft,
    log,
    clusterClock,
    send: (messages) => sent.push([...messages]),
    work: {
      flush: () => {},
      holdsForwarded: () => false,
      onTick: () => {},
      apply: (entries, done) => applier.enqueue(entries, done),
      onApplied: () => events.push('reads: applied'),
      onReadState: (context, index) => events.push(`read ${context} at ${index}`),
      onLeaderSilent: () => events.push('leader silent'),
      onLeader: (lead, isSelf) => events.push(`lead ${lead}${isSelf ? ' (self)' : ''}`),
      onSnapshotNeeded: (by) => events.push(`state needed by ${by}`),
      onSnapshotAnnounced: ({ snapshot: announced }) => events.push(`state ${announced?.index} announced`),
      installSnapshot: (meta) =>
        new Promise((resolve, reject) => {
          installs.push({ meta, done: resolve, fail: reject });
        }),
      activeVersion: () => 1,
      onFatal: (error) => fatal.push(error),
    },
    settings: {},
  });
  return { driver, raft, log, clock, clusterClock, sent, events, fatal, installs };
}

function sentOf(sent: readonly Message[][], type: Message['type']): Message[] {
  return sent.flat().filter((one) => one.type === type);
}

function batch(timeMs = 0): Uint8Array {
  return encodeBatch({ originNode: 2, originIncarnation: 1, batchNumber: 1, timeMs }, []);
}

describe('the driver', () => {
  const snapshot = { index: 10, term: 2, conf: confOf([1, 2, 3]) };
  const announcement = message({ type: 'MsgSnap', from: 1, to: 2, term: 2, snapshot });
  const entry = { term: 2, index: 11, type: 'EntryNormal', data: batch() } as const;
  const append = message({
    type: 'MsgApp',
    from: 1,
    to: 2,
    term: 2,
    index: 10,
    logTerm: 2,
    entries: [entry],
    commit: 10,
  });

  it('takes no time from a leader that has restarted, and so goes by its wall clock', async () => {
    const { driver, raft, clusterClock } = await startDriver(2, [1, 2, 3]);
    const receive = async (type: Message['type'], term: number, logTimeMs: number): Promise<number> => {
      driver.onMessages(1, [message({ type, from: 1, to: 2, term })], { logTimeMs, wallMs: logTimeMs });
      await settled();
      assert.equal(raft.lead, 1);
      return clusterClock.nowMs();
    };
    assert.equal(await receive('MsgHeartbeat', 2, 5_000), 5_000);
    assert.equal(await receive('MsgPreVote', 3, 7_200_000), 5_000);
    assert.equal(await receive('MsgHeartbeat', 2, 6_000), 6_000);
  });

  for (const [name, hints, isDisconnected, fromTicks] of [
    ['waits longer for a leader that has announced a stall', [40], false, 50],
    ['returns to the normal timeout after the stall', [40, 0], false, 10],
    ['does not wait for a stalled leader whose connection breaks', [40], true, 10],
  ] as const) {
    it(name, async () => {
      const { driver, clock, sent } = await startDriver(2, [1, 2, 3]);
      driver.start();
      const heartbeat = { type: 'MsgHeartbeat', from: 1, to: 2, term: 2 } as const;
      for (const rejectHint of hints) driver.onMessages(1, [message({ ...heartbeat, rejectHint })], times);
      if (isDisconnected) driver.forgetLeader();
      let ticks = 0;
      for (; ticks < 100 && sentOf(sent, 'MsgPreVote').length === 0; ticks += 1) {
        await clock.pass(50);
        await settled();
      }
      assert.ok(ticks >= fromTicks && ticks <= fromTicks + 10, `campaigned after ${ticks} ticks`);
    });
  }

  it('acknowledges no entry behind a snapshot before the snapshot is installed', async () => {
    const { driver, sent, installs, events } = await startDriver(2, [1, 2, 3]);
    driver.onSnapshot(announcement);
    await settled();
    driver.onMessages(1, [append], times);
    await settled();
    await settled();
    assert.equal(installs.length, 1);
    assert.deepEqual(sentOf(sent, 'MsgAppResp'), []);
    installs[0]?.done();
    await settled();
    assert.deepEqual(
      sentOf(sent, 'MsgAppResp').map(({ index, reject }) => [index, reject]),
      [
        [10, false],
        [11, false],
      ],
    );
    assert.ok(events.includes('reads: applied'), 'reads that waited for the state are looked at');
  });

  it('refuses its vote to a candidate that lacks an entry acknowledged after a snapshot', async () => {
    const { driver, sent, installs } = await startDriver(2, [1, 2, 3]);
    driver.onSnapshot(announcement);
    await settled();
    driver.onMessages(1, [append], times);
    await settled();
    driver.forgetLeader();
    driver.onMessages(3, [message({ type: 'MsgVote', from: 3, to: 2, term: 3, index: 10, logTerm: 2 })], times);
    await settled();
    installs[0]?.done();
    await settled();
    const acknowledged = sentOf(sent, 'MsgAppResp').some(({ index, reject }) => index === 11 && !reject);
    const granted = sentOf(sent, 'MsgVoteResp').some(({ reject }) => !reject);
    assert.ok(!(acknowledged && granted), 'entry 11 counts as stored here, and yet a leader may come without it');
  });

  it('stops when a state cannot be installed', async () => {
    const { driver, installs, fatal, sent } = await startDriver(2, [1, 2, 3]);
    driver.onSnapshot(announcement);
    await settled();
    installs[0]?.fail(new Error('no engine'));
    await settled();
    assert.deepEqual(
      fatal.map(({ message: problem }) => problem),
      ['no engine'],
    );
    driver.onMessages(1, [append], times);
    await settled();
    assert.deepEqual(sentOf(sent, 'MsgAppResp'), []);
  });

  it('stops when the core reaches an impossible state, such as a commit index beyond a log that was lost', async () => {
    const { driver, fatal } = await startDriver(2, [1, 2, 3]);
    driver.onMessages(1, [message({ type: 'MsgHeartbeat', from: 1, to: 2, term: 2, commit: 99 })], times);
    await settled();
    assert.match(fatal[0]?.message ?? '', /commit index 99 is beyond the last entry 1/);
    driver.onMessages(1, [message({ type: 'MsgHeartbeat', from: 1, to: 2, term: 2, commit: 99 })], times);
    assert.equal(fatal.length, 1);
  });

  it("drops a follower's proposal that no node could apply", async () => {
    const { driver, events, fatal, clock } = await startDriver(1, [1]);
    driver.campaign();
    await settled();
    assert.ok(events.includes('lead 1 (self)'), events.join());
    const forward = (data: Uint8Array, type: EntryType = 'EntryNormal') => {
      const entries = [{ term: 0, index: 0, type, data }];
      const proposal = message({ type: 'MsgProp', from: 2, to: 1, term: 0, entries });
      driver.onMessages(2, [proposal], { logTimeMs: 0, wallMs: clock.wallMs() });
    };
    forward(new Uint8Array(5));
    const newer = batch();
    newer[3] = 200; // machine version
    forward(newer);
    forward(Uint8Array.of(200, 0, 0), 'EntryConfChange'); // a kind of change that nobody knows
    forward(Uint8Array.of(0, 0), 'EntryConfChange');
    forward(batch(77));
    await settled();
    assert.deepEqual(
      events.filter((event) => event.startsWith('applied')),
      ['applied 2', 'applied 3 at 77'],
    );
    assert.deepEqual(fatal, []);
  });

  it('notifies proposals and reads once of a new leader, and of its loss', async () => {
    const { driver, events } = await startDriver(2, [1, 2, 3]);
    const beat = message({ type: 'MsgHeartbeat', from: 1, to: 2, term: 2 });
    driver.onMessages(1, [beat], times);
    await settled();
    driver.onMessages(1, [beat], times);
    await settled();
    assert.deepEqual(events, ['lead 1']);
    events.length = 0;
    driver.forgetLeader();
    await settled();
    assert.deepEqual(events, ['lead 0']);
    driver.onMessages(1, [beat], times);
    await settled();
    assert.deepEqual(events, ['lead 0', 'lead 1']);
  });

  it('proposes and reads only while there is a leader', async () => {
    const { driver, sent } = await startDriver(2, [1, 2, 3]);
    assert.equal(driver.propose(batch()), 'no-leader');
    assert.equal(driver.readIndex(1), false);
    driver.onMessages(1, [message({ type: 'MsgHeartbeat', from: 1, to: 2, term: 2 })], times);
    assert.equal(driver.propose(batch()), 'forwarded');
    assert.equal(driver.readIndex(1), true);
    await settled();
    // One call for all messages of the turn, none before its end.
    assert.deepEqual(
      sent.map((messages) => messages.map(({ type }) => type)),
      [['MsgHeartbeatResp', 'MsgProp', 'MsgReadIndex']],
    );
  });

  it('sends a vote only when it is durable', async () => {
    const { driver, sent, log } = await startDriver(2, [1, 2, 3]);
    const order: string[] = [];
    const append = log.append.bind(log);
    log.append = (work, done) =>
      append(work, (error) => {
        order.push(`durable term ${work.hardState?.term} vote ${work.hardState?.vote}`);
        done(error);
      });
    driver.onMessages(3, [message({ type: 'MsgVote', from: 3, to: 2, term: 5, index: 1, logTerm: 1 })], times);
    queueMicrotask(() => order.push(`sent ${sentOf(sent, 'MsgVoteResp').length}`));
    await settled();
    assert.deepEqual(order, ['sent 0', 'durable term 5 vote 3']);
    assert.deepEqual(
      sentOf(sent, 'MsgVoteResp').map(({ reject }) => reject),
      [false],
    );
  });

  it('sends heartbeats before it applies a large entry as leader, but not before a small one', async () => {
    const { driver, clock, sent, events } = await startDriver(1, [1, 2]);
    const receive = async (type: Message['type'], index = 0): Promise<void> => {
      await clock.pass(0);
      driver.onMessages(2, [message({ type, from: 2, to: 1, term: 2, index })], times);
      await settled();
      await settled();
    };
    const progress = () => [sentOf(sent, 'MsgHeartbeat').length, events.filter((e) => e.startsWith('applied')).length];
    driver.campaign();
    await receive('MsgPreVoteResp');
    await receive('MsgVoteResp');
    await receive('MsgAppResp', 2);
    assert.deepEqual(progress(), [0, 1]);
    const command = { identity: undefined, operationCode: 1, body: new Uint8Array(200_000) };
    driver.appendHeld(encodeBatch(decodeBatch(batch()).header, [command]), 0);
    await receive('MsgAppResp', 3);
    assert.deepEqual(progress(), [1, 1]);
    await clock.pass(0);
    assert.deepEqual(progress(), [1, 2]);
  });

  it('ticks every 50 ms, until it is stopped', async () => {
    const { driver, clock, raft } = await startDriver(2, [1, 2, 3]);
    driver.start();
    // 15 ticks are the election timeout of this core.
    await clock.pass(13 * 50);
    assert.equal(raft.state, 'StateFollower');
    await clock.pass(2 * 50);
    assert.equal(raft.state, 'StatePreCandidate');
    driver.stop();
    await clock.pass(50);
    assert.equal(clock.pending, 0);
  });
});
