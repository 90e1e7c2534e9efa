// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { encodeLeader } from '@holdfast/protocol';
import type { Dialler, Host } from '@holdfast/transport';
import { createDialler } from '@holdfast/transport/dialler';
import { until } from '../../../test-kit/src/hosts.ts';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { setTimeout } from '../../transport/src/timers.ts';
import { NodeList } from '../src/failover/node-list.ts';
import type { Client, ClientOptions } from '../src/index.ts';
import { nodeListOption, proxyOption } from '../src/options.ts';
import { environmentOption, systemEnvironment } from '../src/runtime/environment.ts';
import { clientOf, closeAll, type FakeNode, startNode } from './fake-node.ts';

describe('the choice of a node', () => {
  const clock = useSteppedTime();
  let [one, two, three] = [] as unknown as [FakeNode, FakeNode, FakeNode];
  beforeEach(async () => {
    [one, two, three] = [await startNode(), await startNode(), await startNode()];
  });
  afterEach(closeAll);

  /** Sends a request every few milliseconds, without waiting for replies. All of them must succeed. */
  async function sendUntil(send: (id: string) => Promise<unknown>, isDone: () => boolean): Promise<void> {
    const sent: Promise<unknown>[] = [];
    for (; !isDone(); await clock.pass(5)) {
      assert.ok(sent.length < 2_000, 'the client has not moved');
      sent.push(send(`s${sent.length}`));
    }
    await Promise.all(sent);
  }

  function readUntilAt(client: Client, node: FakeNode): Promise<void> {
    const before = node.got.length;
    return sendUntil(
      (id) => client.get(id),
      () => node.got.length > before,
    );
  }

  /** Lets time pass, with a request at each step. */
  async function sendFor(durationMs: number, stepMs: number, send: () => Promise<unknown>): Promise<void> {
    // A node creates its certificate for its first client, which can outlast all of the steps.
    const dialler = createDialler();
    await dialler.dial(two.address, '/holdfast/client/1', {});
    await dialler.close();
    const time = clock.stop();
    for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
      await send();
      await time.advance(50);
      await sleep(3);
      await time.advance(stepMs - 50);
    }
  }

  /** Equal lots keep the given order. */
  const spreading = { spread: true, [environmentOption]: { ...systemEnvironment(), random: () => 0.5 } };

  it('follows advice, passes over a node that gives the same, and lets the old node finish', () =>
    withThresholds({ 'client.lagMs': 60_000 }, async () => {
      const client = clientOf([one, two, three]);
      const { decide } = one;
      one.decide = (got) => (got.request.type === 'store' ? 'silence' : decide(got));
      const writes = [client.store('a', 1), client.store('a', 2)];
      await one.received(1);
      two.advise('slow');
      one.advise('draining');
      await readUntilAt(client, three);
      assert.deepEqual(three.sequences, []);
      one.answer(one.got[0] ?? assert.fail());
      await Promise.all(writes);
      assert.deepEqual([one.sequences, two.got, three.sequences], [[1], [], [2]]);
      await until(() => one.channels.size + two.channels.size === 0);
    }));

  it('takes its pending requests away from a slow node, under their request IDs', () =>
    withThresholds({ 'client.lagMs': 60_000, 'client.probeAfterMs': 60_000 }, async () => {
      const client = clientOf([one, two]);
      one.decide = () => 'silence';
      const pending = [client.store('a', 1), client.get('b')];
      await one.received(2);
      one.advise('slow');
      await Promise.all(pending);
      assert.deepEqual([one.sequences, two.sequences], [[1], [1]]);
    }));

  it('stays with a slow node while no other serves, and asks the others less and less often', async () => {
    one.advise('slow');
    two.probeFailure = { code: 'NO_QUORUM', problem: 'cut off' };
    const client = clientOf([one, two]);
    await sendFor(15_000, 500, () => client.get('a'));
    assert.equal(two.got.length, 0);
    assert.ok(two.hellos.length >= 1 && two.hellos.length <= 5, `${two.hellos.length} dials`);
  });

  it('stays on loopback without a credential', async () => {
    const dialler = createDialler();
    const dial: Dialler['dial'] = (address, ...rest) =>
      dialler.dial(address === 'far:1' ? two.address : address, ...rest);
    one.advise('slow');
    await readUntilAt(clientOf([one, 'far:1', three], { host: { dial } as Host }), three);
    assert.equal(two.hellos.length, 0);
    await dialler.close();
  });

  it('leaves a slow path although replies keep coming', () =>
    withThresholds({ 'client.lagMs': 20, 'client.probeAfterMs': 60_000 }, async () => {
      one.delayMs = 120;
      await readUntilAt(clientOf([one, two]), two);
    }));

  it('takes its pending writes away from a node that lags, but has not called itself slow', () =>
    withThresholds({ 'client.lagMs': 20, 'client.probeAfterMs': 60_000 }, async () => {
      const { decide } = one;
      one.decide = (got) => (got.request.type === 'store' ? 'silence' : decide(got));
      one.delayMs = 120;
      const client = clientOf([one, two], { timeoutMs: 60_000 });
      client.store('a', 1).catch(() => {});
      await readUntilAt(client, two);
      await client.get('b');
      assert.deepEqual([one.sequences, two.sequences], [[1], [1]]);
    }));

  it('dials no other node if replies are slow because its own process is starved', async () => {
    const client = clientOf([one, two]);
    await client.get('a');
    const time = clock.stop();
    for (let turn = 0; turn < 12; turn++) {
      const read = client.get('a');
      await new Promise(setImmediate);
      time.block(400);
      await read;
      await time.advance(1);
    }
    assert.equal(two.hellos.length, 0);
  });

  it('sends writes through its own node when the path to the leader is slow', () =>
    withThresholds({ 'client.lagMs': 20, 'client.probeAfterMs': 60_000 }, async () => {
      for (const node of [one, two]) node.leader = two.address;
      two.delayMs = 120;
      const client = clientOf([one]);
      await sendUntil(
        (id) => client.store(id, 1),
        () => two.got.length > 0,
      );
      const before = one.got.length;
      await sendUntil(
        (id) => client.store(id, 1),
        () => one.got.length > before + 5,
      );
    }));

  it('sends no write to a leader at its connection limit, and dials it less and less often', async () => {
    for (const node of [one, two]) node.leader = two.address;
    two.advise('full');
    const client = clientOf([one]);
    await sendFor(30_000, 1_000, () => client.store('a', 1));
    assert.equal(two.got.length, 0);
    assert.ok(two.hellos.length >= 1 && two.hellos.length <= 6, `${two.hellos.length} dials`);
  });

  it('dials no other node during the election that follows a killed leader', async () => {
    for (const node of [one, two]) node.leader = two.address;
    const client = clientOf([one, three], { timeoutMs: 60_000 });
    const time = clock.stop();
    while (two.got.length === 0) await client.store('a', 1);
    one.isDead = () => true;
    two.decide = () => 'silence';
    const [before, write] = [one.got.length, client.store('b', 1)];
    await two.received(two.got.length + 1);
    two.breakAll();
    await one.received(before + 1);
    for (let step = 0; step < 18; step++) await Promise.all([time.advance(50), sleep(10)]);
    assert.equal(three.hellos.length, 0);
    while (three.got.length === 0) await Promise.all([time.advance(50), sleep(10)]);
    await write;
  });

  it('leaves a deposed leader at once, although large requests are in flight', async () => {
    one.leader = one.address;
    two.leader = two.address;
    const client = clientOf([one, two], { timeoutMs: 60_000 });
    const time = clock.stop();
    one.isDead = () => true;
    const writes = Array.from({ length: 17 }, (_, at) => client.store(`s${at}`, new Uint8Array(500_000)));
    await one.received(17);
    for (let step = 0; step < 10; step++) await time.advance(50);
    await Promise.all(writes);
  });

  it('forgets former members, and tries a configured one last', async () => {
    const client = clientOf([one, '127.0.0.1:1']);
    await client.get('a');
    const tell = (leader: string | null, member: string): Promise<unknown> => {
      for (const channel of one.channels) channel.send(encodeLeader(leader, [one.address, member]));
      return client.get('a');
    };
    for (let port = 1; port <= 7; port++) await tell(one.address, `127.0.0.1:${port}`);
    assert.deepEqual(client.knownNodes, [one.address, '127.0.0.1:7', '127.0.0.1:1']);
    await tell(null, '127.0.0.1:2');
    assert.ok(client.knownNodes.includes('127.0.0.1:7'), 'a node without a leader may be out of date');
  });

  it("does not wait for a frozen node to refuse a proxy's password", async () => {
    two.silentHandshake = true;
    for (const node of [one, three]) node.token = Buffer.from('right');
    const time = clock.stop();
    const nodes = new NodeList([one.address, two.address, three.address], undefined);
    const options = { token: 'wrong', [proxyOption]: {}, [nodeListOption]: nodes } as Partial<ClientOptions>;
    const check = () => assert.rejects(clientOf([one], options).get('a'), { code: 'NOT_AUTHORISED' });
    const refused = check();
    await until(() => two.channels.size === 1);
    await time.advance(250);
    await refused;
    // The next password does not wait at all.
    await check();
  });

  it('returns to its preferred node only if it spreads', () =>
    withThresholds({ 'client.balanceMs': 50 }, async () => {
      one.refusal = { code: 'NOT_READY', problem: 'starting' };
      const plain = clientOf([one, three]);
      const client = clientOf([one, two], spreading);
      await Promise.all([client.get('a'), plain.get('a')]);
      one.refusal = undefined;
      await sendUntil(
        (id) => Promise.all([client.get(id), plain.get('stays')]),
        () => one.got.length > 20,
      );
      assert.ok(one.got.every(({ request }) => 'id' in request && request.id !== 'stays'));
    }));

  /** A host whose frames reach the node this much later. */
  function hostAwayFrom(node: FakeNode, delayMs: number): Host & AsyncDisposable {
    const dialler = createDialler();
    const dial: Dialler['dial'] = async (address, ...rest) => {
      const channel = await dialler.dial(address, ...rest);
      const send = channel.send.bind(channel);
      if (address === node.address)
        channel.send = (...parts) => void setTimeout(send.bind(null, Buffer.concat(parts)), delayMs);
      return channel;
    };
    return { dial, [Symbol.asyncDispose]: () => dialler.close() } as unknown as Host & AsyncDisposable;
  }

  it('does not return to a preferred node that is much further away', () =>
    withThresholds({ 'client.balanceMs': 50 }, async () => {
      one.refusal = { code: 'NOT_READY', problem: 'starting' };
      await using host = hostAwayFrom(one, 100);
      const client = clientOf([one, two], { ...spreading, host });
      await client.get('a');
      one.refusal = undefined;
      await sendUntil(
        (id) => client.get(id),
        () => one.hellos.length > 1 && one.channels.size === 0,
      );
      const before = two.got.length;
      await sendUntil(
        (id) => client.get(id),
        () => two.got.length > before + 200,
      );
      assert.equal(one.got.length, 0);
    }));

  it('returns to a preferred node whose reads take longer, as those of a follower do under load', () =>
    withThresholds({ 'client.balanceMs': 50 }, async () => {
      one.refusal = { code: 'NOT_READY', problem: 'starting' };
      const client = clientOf([one, two], spreading);
      await client.get('a');
      one.refusal = undefined;
      [one.delayMs, two.delayMs] = [60, 20];
      await readUntilAt(client, one);
    }));

  it('leaves a distant node that spreading has picked', () =>
    withThresholds({ 'client.balanceMs': 50 }, async () => {
      await using host = hostAwayFrom(one, 80);
      await readUntilAt(clientOf([one, two], { ...spreading, host }), two);
    }));
});
