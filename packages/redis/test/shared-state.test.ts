import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '@holdfast/base';
import { localPrincipal, type Principal } from '@holdfast/frontend';
import { SharedState } from '../src/cluster/shared-state.ts';
import { afterPause, paced } from '../src/execution/pacing.ts';
import { shaOf } from '../src/lua/engine.ts';

const stoppedClock: Clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel() {} }) };
const root = localPrincipal('test');
const channel = Buffer.from('t:news');

describe('the script cache', () => {
  it('keeps loaded scripts during a flood of EVALs', async () => {
    const { scripts } = new SharedState({ reachable: () => [], request: () => assert.fail() }, Math.random);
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
        reachable: () => (link === 'down' ? [] : [1]),
        request: async (_, body) => (link === 'up' ? peer().answer(1, body) : assert.fail('lost')),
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

describe('script pacing', () => {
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
    const all = Array.from({ length: 6 }, () => afterPause(clock, () => paced(clock, script)));
    await setImmediate();
    assert.equal(nowMs, 40);
    nowMs = 100;
    for (const run of timers) run();
    await Promise.all(all);
    assert.equal(nowMs, 120);
  });
});
