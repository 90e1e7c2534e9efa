// Tier: short
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '@holdfast/base';
import { localPrincipal, type Principal } from '@holdfast/frontend';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { SharedState } from '../src/cluster/shared-state.ts';
import { afterPause, paced, requestTurn } from '../src/execution/pacing.ts';
import { shaOf } from '../src/lua/script-text.ts';

const stoppedClock: Clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel() {} }) };
const root = localPrincipal('test');
const channel = Buffer.from('t:news');

describe('the script cache', () => {
  it('keeps loaded scripts during a flood of EVALs', async () => {
    const { scripts } = new SharedState(
      { clock: stoppedClock, reachable: () => [], request: () => assert.fail() },
      Math.random,
    );
    const loaded = Buffer.from('return 1');
    await scripts.addEverywhere(loaded);
    for (let i = 0; i < 100; i += 1) scripts.add(Buffer.alloc(262_144, i));
    assert.deepEqual(scripts.get(shaOf(loaded)), loaded);
    assert.equal(scripts.get(shaOf(Buffer.alloc(262_144, 0))), undefined);
  });
});

describe('subscriber counts of peers', () => {
  let link: 'up' | 'lossy' | 'down';
  let sender: SharedState;
  let receiver: SharedState;
  const create = (peer: () => SharedState): SharedState =>
    new SharedState(
      {
        clock: stoppedClock,
        reachable: () => (link === 'down' ? [] : [1]),
        request: async (_, body) => (link === 'up' ? peer().respond(1, body) : assert.fail('lost')),
      },
      Math.random,
    );
  const subscribe = (principal: Principal, name = String(channel)): Promise<unknown> => {
    sender.channels.named.add({ principal, push() {}, destroy() {} }, name);
    return sender.announceSubscriptions();
  };
  const afterRepair = async (): Promise<number> => {
    sender.start(stoppedClock);
    await setImmediate();
    return receiver.counts.subscribers('named', channel, root);
  };

  beforeEach(async () => {
    link = 'up';
    [sender, receiver] = [create(() => receiver), create(() => sender)];
    await subscribe(root);
  });

  it('respect token scopes', async () => {
    const tenant = (db: number): Principal => ({ ...root, role: 'app', scope: { db, prefix: 't:' } });
    await Promise.all([subscribe(tenant(1)), subscribe(tenant(2))]);
    assert.deepEqual(
      [root, tenant(1)].map((caller) => receiver.counts.subscribers('named', channel, caller)),
      [3, 1],
    );
    assert.deepEqual(receiver.counts.names('named', tenant(3)), []);
    assert.equal(receiver.counts.receivers({ channel, message: Buffer.alloc(0), database: 1, isSharded: false }), 2);
  });

  it('recover from a lost update, a partition and restarts', async () => {
    link = 'lossy';
    await subscribe(root);
    link = 'up';
    assert.equal(await afterRepair(), 2);
    link = 'down';
    assert.equal(await afterRepair(), 0);
    link = 'up';
    assert.equal(await afterRepair(), 2);
    receiver = create(() => sender);
    assert.equal(await afterRepair(), 2);
    sender = create(() => receiver);
    assert.equal(await afterRepair(), 0);
  });

  it('arrive whole when they take several updates', async () => {
    await Promise.all(Array.from({ length: 40 }, (_, i) => subscribe(root, String(i).padEnd(30_000))));
    assert.equal(receiver.counts.names('named', root).length, 41);
  });
});

describe('a node with a frozen peer', () => {
  const script = Buffer.from('return 1');
  const unknown = '0'.repeat(40);
  let clock: ManualClock;
  let nodes: Record<'own' | 'healthy' | 'frozen', SharedState>;
  let delayMs: number;
  /** The requests in the socket of the frozen peer; undefined after it has resumed. */
  let unread: (() => void)[] | undefined;

  beforeEach(() => {
    [clock, delayMs, unread] = [new ManualClock(), 10, []];
    const request = (nodeId: number, body: Uint8Array): Promise<Uint8Array> =>
      new Promise((resolve, reject) => {
        const respond = (): void => resolve(nodes[nodeId === 2 ? 'healthy' : 'frozen'].respond(1, body));
        clock.after(1_000, () => reject(new Error('timeout')));
        if (nodeId === 3 && unread !== undefined) unread.push(respond);
        else clock.after(delayMs, respond);
      });
    const create = (...peers: number[]) => new SharedState({ clock, reachable: () => peers, request }, Math.random);
    nodes = { own: create(2, 3), healthy: create(1), frozen: create(1) };
  });

  async function within<T>(limitMs: number, work: Promise<T>): Promise<T> {
    const late = clock.pass(limitMs).then(() => setImmediate('late'));
    assert.notEqual(await Promise.race([work, late]), 'late');
    await late;
    return work;
  }

  function subscribe(): Promise<unknown> {
    nodes.own.channels.named.add({ principal: root, push() {}, destroy() {} }, String(channel));
    return nodes.own.announceSubscriptions();
  }

  it('takes scripts and cursors from the first peer that has them', async () => {
    const { own, healthy } = nodes;
    const position = { prefix: 0, cursor: 'a' };
    healthy.scripts.add(script);
    assert.deepEqual(await within(20, own.scripts.existAnywhere([shaOf(script)])), [true]);
    assert.deepEqual(await within(20, own.scripts.fetch(shaOf(script))), script);
    assert.deepEqual(await within(20, own.cursors.find(healthy.cursors.issue(position, false))), position);
  });

  it('waits for it once and briefly, and still waits for the others', async () => {
    const { own, healthy } = nodes;
    await within(320, Promise.all([subscribe(), ...Array.from({ length: 20 }, () => own.scripts.fetch(unknown))]));
    await clock.pass(5_000);
    await within(20, own.scripts.fetch(unknown));
    await within(20, own.scripts.clearEverywhere());
    const loaded = own.scripts.addEverywhere(script).then(() => healthy.scripts.get(shaOf(script)));
    assert.deepEqual(await within(20, loaded), script);
    const counted = subscribe().then(() => healthy.counts.subscribers('named', channel, root));
    assert.equal(await within(20, counted), 2);
  });

  it('gives a slow peer more time', async () => {
    delayMs = 250;
    await within(320, nodes.own.scripts.fetch(unknown));
    delayMs = 500;
    nodes.healthy.scripts.add(script);
    assert.deepEqual(await within(520, nodes.own.scripts.fetch(shaOf(script))), script);
  });

  it('updates it and uses it again when it resumes', async () => {
    const { own, frozen } = nodes;
    own.start(clock);
    await within(320, subscribe());
    await within(20, own.scripts.addEverywhere(script));
    await clock.pass(3_200);
    for (const respond of unread ?? []) respond();
    unread = undefined;
    await clock.pass(50);
    assert.deepEqual(
      [frozen.scripts.get(shaOf(script)), frozen.counts.subscribers('named', channel, root)],
      [script, 1],
    );
    const other = Buffer.from('return 2');
    frozen.scripts.add(other);
    assert.deepEqual(await within(20, own.scripts.fetch(shaOf(other))), other);
  });
});

describe('script pacing', () => {
  it('gives up a reserved turn that nobody takes', () => {
    let nowMs = 0;
    const clock: Clock = { ...stoppedClock, monotonicMs: () => nowMs };
    assert.equal(requestTurn(clock, 'local'), 0);
    paced(clock, () => {
      nowMs += 60;
    });
    assert.equal(requestTurn(clock, 'leader'), 100);
    nowMs += 599;
    assert.ok(requestTurn(clock, 'local') > 0);
    nowMs += 1;
    assert.equal(requestTurn(clock, 'local'), 0);
  });

  it('yields to the event loop once short scripts add up', async () => {
    let nowMs = 0;
    const timers: (() => void)[] = [];
    const clock: Clock = {
      ...stoppedClock,
      monotonicMs: () => nowMs,
      after(_delayMs, run) {
        timers.push(run);
        return { cancel() {} };
      },
    };
    const script = (): void => {
      nowMs += 10;
    };
    const all = Array.from({ length: 6 }, () => afterPause(clock, 'local', () => paced(clock, script)));
    await setImmediate();
    assert.equal(nowMs, 40);
    nowMs = 100;
    for (const run of timers) run();
    await Promise.all(all);
    assert.equal(nowMs, 120);
  });
});
