// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { RequestError } from '@holdfast/protocol';
import { type Channel, createHost } from '@holdfast/transport';
import { createDialler } from '@holdfast/transport/dialler';
import { takeAll, until } from '../../../test-kit/src/hosts.ts';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { clientOf, closeAll, type Got, startNode, withCode } from './fake-node.ts';

/** An address where nobody listens. */
async function nowhere(): Promise<string> {
  const host = await createHost({ listen: '127.0.0.1:0' });
  await host.close();
  return host.address ?? assert.fail();
}

describe('failover', () => {
  const clock = useSteppedTime();
  afterEach(closeAll);

  it('passes over nodes that are down at once', async () => {
    const node = await startNode();
    const client = clientOf([await nowhere(), await nowhere(), node]);
    clock.stop();
    assert.equal((await client.get('a'))?.id, 'a');
  });

  it('waits little for a host that does not answer', async () => {
    const silent = createServer(takeAll).listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const address = silent.address();
    assert.ok(typeof address === 'object' && address !== null);
    const node = await startNode();
    const mute = await startNode();
    mute.silentHandshake = true;
    const client = clientOf([`127.0.0.1:${address.port}`, mute, node]);
    const time = clock.stop();
    const read = client.get('a');
    await once(silent, 'connection');
    await time.advance(499);
    await until(() => mute.channels.size > 0);
    assert.equal(node.hellos.length, 0);
    await time.advance(1);
    assert.equal((await read)?.id, 'a');
    await client.close();
    silent.close();
  });

  it('stays on the first node that answered', async () => {
    const nodes = [await startNode(), await startNode()];
    const client = clientOf(nodes);
    for (let at = 0; at < 5; at++) await client.get('a');
    assert.deepEqual(
      nodes.map(({ got }) => got.length),
      [5, 0],
    );
  });

  it('sends open requests again through another node: writes under the same identity', async () => {
    const [one, two] = [await startNode(), await startNode()];
    one.decide = () => 'silence';
    const client = clientOf([one, two]);
    const time = clock.stop();
    const requests = [client.store('a', 1), client.get('b'), client.store('c', 1)];
    await one.received(3);
    one.breakAll();
    // The broken connection causes the failover after one backoff, long before any timeout.
    await until(() => time.nextTimerInMs <= 20);
    await time.advance(20);
    await Promise.all(requests);
    const of = (got: readonly Got[]) =>
      got.map(({ request, wire, hello }) => [request.type, wire.sequence, Buffer.from(hello.clientId).toString('hex')]);
    assert.deepEqual(of(two.got), of(one.got));
    assert.equal(two.hellos[0]?.createdMs, one.logTimeMs);
    assert.equal(two.hellos[0]?.clusterId, 'cluster-1');
  });

  it('finds the other members through the first', async () => {
    const [one, two] = [await startNode(), await startNode()];
    one.members = [{ name: 'n2', address: two.address, peerId: two.host.peerId }];
    const client = clientOf([one]);
    await client.get('a');
    await one.host.close();
    await client.get('b');
    assert.equal(two.got.length, 1);
  });

  it('leaves a node that is not ready, and one that has no quorum while others may have', async () => {
    const [one, two, three] = [await startNode(), await startNode(), await startNode()];
    one.decide = () => ({ code: 'NOT_READY', problem: 'joining' });
    two.decide = () => ({ code: 'NO_QUORUM', problem: 'cut off' });
    const client = clientOf([one, two, three]);
    assert.deepEqual(await client.store('a', 1), metadata);
    assert.equal(three.got.length, 1);
    assert.equal(one.got.length, 1);
  });

  it('pauses before it asks another node, when one is not ready: all of them may be', async () => {
    const nodes = [await startNode(), await startNode()];
    for (const node of nodes) node.decide = () => ({ code: 'NOT_READY', problem: 'a backup is being taken over' });
    const client = clientOf(nodes);
    await assert.rejects(client.get('a', { timeoutMs: 400 }), withCode('NOT_READY'));
    const requested = nodes.map(({ got }) => got.length);
    assert.ok(requested.every((count) => count > 0));
    // Pauses of at least 10, 20, 40, 80 and then 100 ms.
    assert.ok(requested.reduce((sum, count) => sum + count, 0) <= 7, `asked ${requested} times`);
  });

  it('leaves a node that has gone silent for one that answers, within its deadline', async () => {
    const [one, two] = [await startNode(), await startNode()];
    const client = clientOf([one, two]);
    await client.get('a');
    one.isDead = () => true;
    await client.store('b', 1);
    assert.deepEqual(two.sequences, one.sequences);
  });

  it('leaves a node that has no quorum for one that has, without waiting for its write to fail', async () => {
    const [one, two] = [await startNode(), await startNode()];
    const client = clientOf([one, two]);
    await client.get('a');
    one.decide = () => 'silence';
    one.probeFailure = { code: 'NO_QUORUM', problem: 'no leader confirmed the read' };
    await client.store('b', 1);
    assert.deepEqual([one.sequences, two.sequences], [[1], [1]]);
  });

  it('redials the only node when its connection is dead, however short the deadlines', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    await client.get('a');
    const [dead] = node.channels;
    node.isDead = (channel) => channel === dead;
    await assert.rejects(client.get('a', { timeoutMs: 20 }), withCode('TIMEOUT'));
    await until(() => dead !== undefined && !node.channels.has(dead));
    assert.deepEqual(await client.touch('a'), metadata);
    assert.equal(node.hellos.length, 2);
  });

  it('retries until the deadline, because overload is temporary', async () => {
    const node = await startNode();
    let refusals = 3;
    node.decide = () => (refusals-- > 0 ? { code: 'OVERLOADED', problem: 'full' } : { answer: metadata });
    await clientOf([node]).store('a', 1);
    assert.deepEqual(node.sequences, [1, 1, 1, 1]);
  });

  it('sends fewer writes at once to a node that has no capacity, and completes them all', async () => {
    const node = await startNode();
    node.decide = ({ frame }) => (frame <= 4 ? { code: 'OVERLOADED', problem: 'full' } : { answer: metadata });
    const client = clientOf([node]);
    await Promise.all(Array.from({ length: 400 }, (_, i) => client.store(`s${i}`, 1)));
    const [first = 0, second = 0] = [1, 2].map((number) => node.got.filter(({ frame }) => frame === number).length);
    assert.ok(second <= first / 2, `${first} writes, then ${second}`);
  });

  it('comes back to a node that was restarted', async () => {
    const first = await startNode();
    const client = clientOf([first]);
    await client.store('a', 1);
    const { address } = first;
    await first.host.close();
    const write = client.store('b', 1);
    await clock.pass(200);
    const second = await startNode(address);
    await write;
    assert.deepEqual(second.sequences, [2]);
  });

  it('stops trying when nobody waits any more', async () => {
    const address = await nowhere();
    const client = clientOf([address]);
    await assert.rejects(client.get('a', { timeoutMs: 100 }), withCode('UNREACHABLE'));
    const node = await startNode(address);
    await clock.pass(300);
    assert.equal(node.hellos.length, 0);
    await client.get('a');
  });
});

describe('at the deadline', () => {
  const clock = useSteppedTime();
  afterEach(closeAll);

  it('a request that was never sent says that no node was reachable', async () => {
    const client = clientOf([await nowhere()], { timeoutMs: 150 });
    await assert.rejects(client.store('a', 1), withCode('UNREACHABLE'));
    await assert.rejects(client.get('a'), withCode('UNREACHABLE'));
  });

  it('a write that was sent is unknown, with the id to repeat it', async () => {
    const node = await startNode();
    node.decide = () => 'silence';
    const client = clientOf([node]);
    await assert.rejects(client.store('a', 1, { timeoutMs: 200 }), (error) => {
      withCode('OUTCOME_UNKNOWN')(error);
      const { failure } = error as RequestError;
      const hex = Buffer.from(node.hellos[0]?.clientId ?? []).toString('hex');
      assert.equal(failure.code === 'OUTCOME_UNKNOWN' && failure.requestId, `${hex}:${node.logTimeMs}:1`);
      return true;
    });
  });

  it('a write that was in flight when its node died is unknown, whatever others said later', async () => {
    const [one, two] = [await startNode(), await startNode()];
    one.decide = () => 'silence';
    two.decide = () => ({ code: 'NO_QUORUM', problem: 'no leader' });
    const client = clientOf([one, two]);
    const write = client.store('a', 1, { timeoutMs: 500 });
    const refused = assert.rejects(write, withCode('OUTCOME_UNKNOWN'));
    await one.received(1);
    await one.host.close();
    await refused;
    assert.ok(two.got.length > 1);
  });

  for (const kind of ['write', 'membership change']) {
    it(`a ${kind} that only met refusals was not carried out`, async () => {
      const node = await startNode();
      const { decide } = node;
      node.decide = (got) => (got.request.type === 'count' ? decide(got) : { code: 'NO_QUORUM', problem: 'no leader' });
      const client = clientOf([node]);
      const time = clock.stop();
      // No attempt is in flight at this deadline: the second starts within 20 ms, and a third not before 30 ms.
      const options = { timeoutMs: 25 };
      const request: Promise<unknown> =
        kind === 'write'
          ? client.store('a', 1, options)
          : client.execute({ type: 'remove-member', nodeId: 2 }, options);
      const refused = assert.rejects(request, withCode('NO_QUORUM'));
      await node.received(1);
      // The reply to each count arrives behind a refusal.
      await client.count();
      await time.advance(20);
      await node.received(3);
      await client.count();
      await time.advance(5);
      await refused;
    });
  }

  it('a read times out, or reports the cause of its delay', async () => {
    const node = await startNode();
    node.decide = () => 'silence';
    const client = clientOf([node]);
    await assert.rejects(client.get('a', { timeoutMs: 150 }), withCode('TIMEOUT'));
    node.decide = () => ({ code: 'NO_QUORUM', problem: 'no leader' });
    await assert.rejects(client.get('a', { timeoutMs: 150 }), withCode('NO_QUORUM'));
  });

  it('a request fails, and not a millisecond earlier', async () => {
    const node = await startNode();
    node.decide = () => 'silence';
    const client = clientOf([node]);
    const time = clock.stop();
    const errors: unknown[] = [];
    client.get('a', { timeoutMs: 300 }).catch((error) => errors.push(error));
    await until(() => node.got.length === 1);
    await time.advance(299);
    assert.equal(errors.length, 0);
    await time.advance(1);
    withCode('TIMEOUT')(errors[0]);
  });
});

describe('the handshake', () => {
  const clock = useSteppedTime();
  afterEach(closeAll);
  const token = Buffer.from('a secret');

  it('pins the cluster met first', async () => {
    const [one, two] = [await startNode(), await startNode()];
    two.clusterId = 'cluster-2';
    const client = clientOf([one, two], { timeoutMs: 1_000 });
    await client.get('a');
    await one.host.close();
    await assert.rejects(client.get('b'), withCode('WRONG_CLUSTER'));
    assert.equal(two.got.length, 0);
  });

  it('refuses another cluster than the one asked for, at once', async () => {
    const node = await startNode();
    clock.stop();
    await assert.rejects(clientOf([node], { clusterId: 'other' }).get('a'), withCode('WRONG_CLUSTER'));
  });

  it('proves the token both ways', async () => {
    const node = await startNode();
    node.token = token;
    assert.equal((await clientOf([node], { token }).get('a'))?.id, 'a');
    // As embedded clients do.
    const host = await createHost({});
    assert.equal((await clientOf([node], { token, host }).get('b'))?.id, 'b');
    await host.close();
  });

  it('fails if a third party relays it between a client and a node', async () => {
    const node = await startNode();
    node.token = token;
    const dialler = createDialler();
    const relay = await createHost({ listen: '127.0.0.1:0' });
    const passOn = async (client: Channel): Promise<void> => {
      const onward = await dialler.dial(node.address, '/holdfast/client/1', {});
      client.onFrame = (frame) => onward.send(frame);
      onward.onFrame = (frame) => client.send(frame);
    };
    relay.handle('/holdfast/client/1', (channel) => void passOn(channel), { anyone: true });
    const host = await createHost({});
    for (const options of [{ token }, { token, host }]) {
      await assert.rejects(clientOf([relay.address ?? ''], options).get('a'), withCode('NOT_AUTHORISED'));
    }
    assert.equal(node.hellos.length, 2);
    assert.equal(node.got.length, 0);
    await Promise.all([dialler.close(), relay.close(), host.close()]);
  });

  it('refuses a node with another token, and asks for one where it is needed', async () => {
    const node = await startNode();
    node.token = token;
    await assert.rejects(clientOf([node], { token: Buffer.from('other') }).get('a'), withCode('NOT_AUTHORISED'));
    await assert.rejects(clientOf([node]).get('a'), withCode('NOT_AUTHORISED'));
    assert.equal(node.got.length, 0);
  });

  it('moves to a node that accepts its token during a rotation', async () => {
    const [changed, other] = [await startNode(), await startNode()];
    changed.token = Buffer.from('the next one');
    other.token = token;
    const client = clientOf([changed, other], { token });
    assert.equal((await client.get('a'))?.id, 'a');
    await client.store('a', 1);
    assert.deepEqual([changed.got.length, other.got.length], [0, 2]);
  });

  it("reports the node's reason for a refusal", async () => {
    const node = await startNode();
    node.refusal = { code: 'NOT_AUTHORISED', problem: 'no', hint: '' };
    await assert.rejects(clientOf([node]).get('a'), withCode('NOT_AUTHORISED'));
    node.refusal = { code: 'NOT_READY', problem: 'starting' };
    await assert.rejects(clientOf([node]).get('a', { timeoutMs: 200 }), withCode('NOT_READY'));
    const otherHost = await createHost({ listen: '127.0.0.1:0' });
    await assert.rejects(clientOf([otherHost.address ?? '']).get('a', { timeoutMs: 200 }), withCode('NOT_READY'));
    await otherHost.close();
  });
});
