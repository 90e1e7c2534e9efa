// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createDialler } from '@holdfast/transport/dialler';
import { until } from '../../../test-kit/src/hosts.ts';
import { type ManualTime, useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { monotonicMs } from '../../transport/src/timers.ts';
import { settingsOf } from '../src/options.ts';
import { Dispatcher } from '../src/requests/dispatcher.ts';
import { OpenRequest } from '../src/requests/open-request.ts';
import { clientOf, closeAll, startNode } from './fake-node.ts';

describe('a client whose node is frozen', () => {
  const clock = useSteppedTime();
  afterEach(closeAll);

  async function connectAndFreeze() {
    const [frozen, healthy] = [await startNode(), await startNode()];
    const client = clientOf([frozen, healthy]);
    await client.get('a');
    frozen.isDead = () => true;
    return { client, frozen, healthy };
  }

  /** Lets time pass in steps, and waits for the real network after each. */
  async function advanceUntil(time: ManualTime, isSo: () => boolean, blockMs = 0): Promise<void> {
    while (!isSo()) {
      time.block(blockMs);
      await time.advance(blockMs === 0 ? 10 : 1);
      await sleep(5);
    }
  }

  it('leaves it although its calls end before it is probed', async () => {
    const { client, frozen, healthy } = await connectAndFreeze();
    await assert.rejects(client.get('a', { timeoutMs: 20 }), { code: 'TIMEOUT' });
    await until(() => frozen.channels.size === 0);
    assert.equal((await client.get('b'))?.data, 'b');
    assert.equal(healthy.got.length, 1);
  });

  it('stays with a node that is slow to answer a request, but answers probes', async () => {
    const time = clock.stop();
    const { client, frozen: slow, healthy } = await connectAndFreeze();
    slow.isDead = () => false;
    slow.decide = () => 'silence';
    const response = client.get('b', { timeoutMs: 60_000 });
    await advanceUntil(time, () => slow.probes >= 5);
    slow.answer(slow.got[1] ?? assert.fail());
    assert.deepEqual([(await response)?.data, healthy.got.length], ['b', 0]);
  });

  it('gives the node up after 2.5 s of silence, even if no other has a quorum', async () => {
    const time = clock.stop();
    const { client, healthy } = await connectAndFreeze();
    healthy.probeFailure = { code: 'NO_QUORUM', problem: 'no leader confirmed the read' };
    const startMs = monotonicMs();
    const response = client.get('b', { stale: true, timeoutMs: 60_000 });
    await advanceUntil(time, () => healthy.got.length === 1);
    assert.ok(monotonicMs() - startMs >= 2_500);
    assert.equal((await response)?.data, 'b');
  });

  for (const request of [
    { type: 'stats' },
    { type: 'cleanup' },
    { type: 'time' },
    { type: 'restore-status', restoreId: 'r' },
  ] as const) {
    it(`sends ${request.type} to another node`, async () => {
      const { client, healthy } = await connectAndFreeze();
      healthy.decide = () => ({ code: 'VALIDATION', problem: 'the other node has answered', hint: '' });
      await assert.rejects(client.execute(request, { timeoutMs: 8_000 }), /the other node has answered/);
    });
  }

  it('leaves it during a backup, but only after 2.5 s', async () => {
    const time = clock.stop();
    const { client, healthy } = await connectAndFreeze();
    healthy.decide = () => ({ code: 'VALIDATION', problem: 'no such backup', hint: '' });
    const startMs = monotonicMs();
    const read = client.execute({ type: 'backup-read', backupId: 'b', number: 0 }, { timeoutMs: 6_000 });
    let isOver = false;
    const refused = assert.rejects(read, /no such backup/).finally(() => {
      isOver = true;
    });
    await Promise.all([refused, advanceUntil(time, () => isOver)]);
    assert.ok(monotonicMs() - startMs >= 2_500);
  });

  it('gives each call one grace period while the event loop is slow', async () => {
    const time = clock.stop();
    const { client, frozen, healthy } = await connectAndFreeze();
    // A failover would answer the calls before their deadlines.
    healthy.silentHandshake = true;
    let settled = 0;
    for (let call = 0; call < 30; call++) {
      client.get(`s${call}`, { timeoutMs: 700 }).catch(() => settled++);
      await time.advance(10);
    }
    await frozen.received(31);
    for (let turn = 0; turn < 4; turn++) {
      time.block(350);
      await time.advance(1);
    }
    assert.equal(settled, 30);
  });

  it('takes a reply that waited for a slow turn of the event loop to end', async () => {
    const time = clock.stop();
    const { client, frozen, healthy } = await connectAndFreeze();
    healthy.silentHandshake = true;
    const response = client.get('b', { timeoutMs: 700 });
    response.catch(() => {});
    await frozen.received(2);
    for (let turn = 0; turn < 2; turn++) {
      time.block(350);
      await time.advance(1);
    }
    frozen.answer(frozen.got[1] ?? assert.fail());
    assert.equal((await response)?.data, 'b');
  });

  it('fails over while the event loop is slow', async () => {
    const time = clock.stop();
    const { client, frozen, healthy } = await connectAndFreeze();
    const response = client.get('b', { timeoutMs: 60_000 });
    response.catch(() => {});
    await frozen.received(2);
    await advanceUntil(time, () => healthy.got.length === 1, 600);
    assert.equal((await response)?.data, 'b');
  });

  it('gives a handshake, which takes many turns, more time while the event loop is slow', async () => {
    const time = clock.stop();
    const node = await startNode();
    node.silentHandshake = true;
    clientOf([node])
      .get('a', { timeoutMs: 60_000 })
      .catch(() => {});
    await until(() => node.channels.size === 1);
    const [channel = assert.fail()] = node.channels;
    for (let turn = 0; turn < 15; turn++) {
      time.block(350);
      await time.advance(1);
    }
    // A close would arrive before this exchange with another node ends.
    await clientOf([await startNode()]).get('a');
    assert.ok(node.channels.has(channel));
    await time.advance(3_000);
    await until(() => !node.channels.has(channel));
  });

  it('frees the calls that failed while there was no connection', async () => {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc') as () => void;
    const time = clock.stop();
    const node = await startNode();
    node.silentHandshake = true;
    const dialler = createDialler();
    const dispatcher = new Dispatcher(settingsOf({ nodes: [node.address] }), undefined, dialler);
    const submit = (operation: 'store' | 'get', timeoutMs: number): WeakRef<OpenRequest> => {
      const request = new OpenRequest(operation, new Uint8Array(2_048), [], timeoutMs, () => {}, false, 0);
      dispatcher.submit(request, undefined).catch(() => {});
      return new WeakRef(request);
    };
    try {
      const waiting = submit('store', 60_000);
      const failed = [submit('store', 100), submit('get', 100)];
      await time.advance(400);
      await new Promise(setImmediate);
      collectGarbage();
      assert.deepEqual(
        [waiting, ...failed].map((request) => request.deref() !== undefined),
        [true, false, false],
      );
    } finally {
      await dispatcher.close();
      await dialler.close();
    }
  });
});
