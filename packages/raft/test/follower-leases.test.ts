// Tier: short
import assert from 'node:assert/strict';
import type { LeaseTiming } from '../src/config.ts';
import { IDLE_TICKS } from '../src/lease.ts';
import type { Message, NodeId } from '../src/types.ts';
import { bytes, Cluster, type ClusterOptions, PRODUCT, singleChange } from './cluster.ts';

const LEASE_MS = 250;
const TRUSTED_MS = 200;
const TICK_MS = 50;

describe('follower leases', () => {
  let nowMs: number;
  let isAllowed: boolean;
  let cluster: Cluster;
  let draws = 0;
  const leaseTiming: LeaseTiming = {
    promiseMs: 1,
    tickMs: TICK_MS,
    leaderNowMs: () => nowMs,
    followerNowMs: () => nowMs,
    followerLeaseMs: LEASE_MS,
    allowsFollowerLeases: () => isAllowed,
  };
  const raw = (id: NodeId) => cluster.node(id).raw;
  const holds = (id: NodeId): boolean => raw(id).leaseReadIndex !== undefined;

  function begin(options: ClusterOptions = {}): void {
    const random = (): number => (++draws % 1_000) / 1_000;
    cluster = new Cluster({ ...PRODUCT, readPolicy: 'lease', electionTicks: 10, leaseTiming, random, ...options });
    nowMs += LEASE_MS;
    cluster.elect(1);
  }

  function ask(id: NodeId): boolean {
    raw(id).useLease();
    cluster.settle();
    return holds(id);
  }

  /** Whether the leader has committed a new entry once all messages are delivered. */
  function commits(): boolean {
    raw(1).propose(bytes('x'));
    cluster.settle();
    return raw(1).commitIndex === raw(1).lastIndex;
  }

  function pass(durationMs: number): void {
    for (const endMs = nowMs + durationMs; nowMs < endMs; cluster.settle()) {
      nowMs += TICK_MS;
      for (const { id } of cluster.nodes) cluster.tick(id);
    }
  }

  function isElected(id: NodeId): boolean {
    for (const node of cluster.nodes) node.raw.forgetLeader();
    raw(id).campaign();
    cluster.settle();
    return raw(id).isLeader;
  }

  /** Holds back the messages of this type that `run` causes. */
  function held(type: Message['type'], run: () => void): Message[] {
    const messages: Message[] = [];
    cluster.isDelivered = (message) => message.type !== type || !messages.push(message);
    run();
    cluster.heal();
    assert.ok(messages.length > 0, `a ${type} was sent`);
    return messages;
  }

  function deliver(messages: readonly Message[]): void {
    cluster.messages.push(...messages);
    cluster.settle();
  }

  beforeEach(() => {
    nowMs = 0;
    isAllowed = true;
    begin();
  });

  it('cover the whole log of the holder, and end there before they end on the leader', () => {
    assert.equal(holds(3), false);
    ask(3);
    assert.ok(commits());
    assert.equal(raw(3).leaseReadIndex, raw(1).lastIndex);
    cluster.isolate(3);
    raw(1).reportUnreachable(3);
    nowMs += TRUSTED_MS - 1;
    assert.deepEqual([holds(3), commits()], [true, false]);
    nowMs += LEASE_MS - TRUSTED_MS;
    assert.deepEqual([holds(3), commits()], [false, false]);
    nowMs += 1;
    cluster.tick(1);
    assert.equal(raw(1).commitIndex, raw(1).lastIndex);
  });

  it('release the commit index at the next tick, also if a vote request has noticed their end', () => {
    ask(3);
    cluster.isolate(3);
    commits();
    nowMs += LEASE_MS;
    cluster.inject('MsgPreVote', 1, { from: 3, term: raw(1).term + 1 });
    cluster.tick(1);
    assert.equal(raw(1).commitIndex, raw(1).lastIndex);
  });

  it('count from when the request was sent', () => {
    const grants = held('MsgLeaseResp', () => ask(3));
    nowMs += TRUSTED_MS - 1;
    deliver(grants);
    assert.equal(holds(3), true);
    nowMs += 1;
    assert.equal(holds(3), false);
  });

  it('are renewed without a gap, until there has been no read for a while', () => {
    ask(3);
    for (let tick = 0; tick < IDLE_TICKS; tick += 1) {
      pass(TICK_MS);
      assert.ok(holds(3), `after ${tick} ticks`);
    }
    pass(LEASE_MS);
    assert.equal(holds(3), false);
  });

  it('wait until the follower has every committed entry, also one that is committed after its request', () => {
    const appends = held('MsgApp', () => raw(1).propose(bytes('a')) && ask(3));
    cluster.isolate(3);
    deliver(appends.filter(({ to }) => to === 2));
    assert.ok(commits());
    cluster.isDelivered = ({ to, entries }) => to !== 3 || entries.every(({ index }) => index < raw(1).lastIndex);
    deliver(appends.filter(({ to }) => to === 3));
    assert.deepEqual([raw(3).lastIndex, holds(3)], [raw(1).lastIndex - 1, false]);
    cluster.heal();
    pass(2 * TICK_MS);
    assert.equal(holds(3), true);
  });

  it('are not renewed for a holder that acknowledges nothing', () => {
    ask(3);
    cluster.isDelivered = ({ from, type }) => from !== 3 || type !== 'MsgAppResp';
    assert.equal(commits(), false);
    pass(LEASE_MS);
    assert.deepEqual([holds(3), raw(1).commitIndex], [false, raw(1).lastIndex]);
  });

  describe('for a follower that delays writes', () => {
    function write(delayMs: number, afterMs: number): void {
      nowMs += afterMs;
      cluster.isDelivered = ({ to }) => to !== 3;
      commits();
      nowMs += delayMs;
      cluster.heal();
      cluster.tick(1);
      cluster.settle();
    }

    function isGranted(): boolean {
      nowMs += LEASE_MS;
      return ask(3);
    }

    it('are refused until it has recovered, but not after one pause', () => {
      write(5_000, 0);
      assert.equal(isGranted(), true);
      for (let count = 0; count < 3; count += 1) write(20, 1_000);
      assert.deepEqual([isGranted(), ask(2)], [false, true]);
      write(0, 1_000);
      assert.equal(isGranted(), true);
    });

    it('are refused although it acknowledges many writes promptly between its pauses', () => {
      for (let count = 0; count < 300; count += 1) write(count % 50 === 0 ? 60 : 0, 2);
      assert.equal(isGranted(), false);
    });
  });

  it('end when the holder votes', () => {
    ask(3);
    cluster.isolate(1);
    assert.ok(isElected(2));
    assert.equal(holds(3), false);
  });

  const departures: Record<string, () => void> = {
    'steps down': () => raw(1).stepDown(),
    'names a successor': () => raw(1).stepDown(2),
    restarts: () => cluster.node(1).restart(),
  };
  for (const [what, depart] of Object.entries(departures)) {
    it(`keep a leader that ${what} from voting and campaigning`, () => {
      ask(3);
      cluster.isolate(3);
      depart();
      cluster.settle();
      nowMs += LEASE_MS - 1;
      assert.deepEqual(
        [raw(2).isLeader, isElected(1), isElected(2), raw(1).promiseRemainingMs],
        [false, false, false, 1],
      );
      nowMs += 1;
      assert.equal(isElected(2), true);
    });
  }

  it('bind a node that starts without lease reads, until it hears from a leader', () => {
    begin({ readPolicy: 'readIndex' });
    cluster.node(3).restart();
    assert.equal(raw(3).promiseRemainingMs, LEASE_MS);
    pass(TICK_MS);
    assert.equal(raw(3).promiseRemainingMs, 0);
  });

  it('do not delay a transfer, even to a holder while the other follower is down', () => {
    assert.ok(ask(2) && ask(3));
    raw(1).transferLeader(2);
    cluster.settle();
    assert.ok(raw(2).isLeader && ask(3));
    cluster.isolate(1);
    raw(2).transferLeader(3);
    cluster.settle();
    assert.ok(raw(3).isLeader);
  });

  it('ignore a grant from before a restart', () => {
    ask(3);
    pass(1_000);
    const grants = held('MsgLeaseResp', () => pass(2 * TICK_MS));
    cluster.node(3).restart();
    held('MsgLease', () => {
      pass(TICK_MS);
      ask(3);
    });
    deliver(grants);
    assert.equal(holds(3), false);
  });

  it('end at a membership change, which is not delayed, and are granted again only once it is applied', () => {
    begin({ learners: 1 });
    const grants = held('MsgLeaseResp', () => ask(2));
    ask(3);
    raw(1).proposeConfChange(singleChange('ConfChangeRemoveNode', 4));
    cluster.isDelivered = ({ from, type }) => from !== 3 || type !== 'MsgAppResp';
    cluster.settle();
    deliver(grants);
    assert.deepEqual([holds(2), holds(3), ask(2)], [false, false, false]);
    cluster.heal();
    pass(TICK_MS);
    assert.equal(raw(1).status().config.learners.size, 0);
    pass(2 * TICK_MS);
    assert.deepEqual([holds(2), holds(3)], [true, true]);
  });

  it('need three voters, lease reads on both nodes, and permission', () => {
    begin({ voters: 5 });
    assert.equal(ask(3), false);
    begin({ learners: 1 });
    assert.equal(ask(4), false);
    for (const without of [1, 3]) {
      begin({ optionsOf: (id) => (id === without ? { readPolicy: 'readIndex' } : {}) });
      assert.equal(ask(3), false);
    }
    begin();
    isAllowed = false;
    assert.equal(ask(3), false);
  });

  it('are part of a saved node', () => {
    ask(3);
    cluster.isolate(3);
    commits();
    for (const node of cluster.nodes) node.reload();
    assert.deepEqual([holds(3), commits()], [true, false]);
  });
});
