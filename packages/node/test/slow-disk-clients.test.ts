import assert from 'node:assert/strict';
import { passwordCredential } from '@holdfast/frontend';
import { formatToken, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { connectRedis } from '../../simulation/src/redis/simulated-socket.ts';

describe('a node with a slow disk and direct clients', () => {
  let cluster: ScriptedCluster;
  let slow: ScriptedNode;
  const sendRequest = (...command: string[]) => cluster.complete(connectRedis(slow.machine).send(...command));

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true }).grow(3);
    slow = cluster.followers[0] ?? assert.fail();
    slow.machine.diskHealth.syncMs = () => 200;
    // Long enough for the node to call itself slow.
    for (let writes = 0; writes < 20; writes += 1) await sendRequest('SET', 'key', '1').then(() => cluster.run(300));
  });

  it('does not turn their reads into log entries', async () => {
    await sendRequest('HSET', 'hash', 'field', 'value');
    const { raft } = cluster.needLeader().replica;
    const before = raft.lastIndex;
    for (let reads = 0; reads < 50; reads += 1)
      assert.deepEqual(await sendRequest('HGETALL', 'hash'), ['field', 'value']);
    assert.ok(raft.lastIndex - before < 5, `${raft.lastIndex - before} entries`);
  });

  it('does not announce a renamed key as deleted', async () => {
    const subscriber = connectRedis(slow.machine);
    const events: unknown[] = [];
    subscriber.onPush = ([kind, , event]) => void (kind === 'message' && events.push(event));
    await cluster.complete(subscriber.send('HELLO', '3'));
    void subscriber.send('SUBSCRIBE', '__keyspace@0__:key');
    await cluster.run(1_000);
    await sendRequest('RENAME', 'key', 'other');
    await cluster.run(1_000);
    assert.deepEqual(events, ['rename_from']);
  });

  it('accepts a token that has just been created', async () => {
    const token = formatToken('web', new Uint8Array(TOKEN_SECRET_BYTES));
    const rights = { name: 'web', role: 'app', prefix: null, db: null, validMs: null } as const;
    const admin = cluster.requester(cluster.needLeader().machine);
    await cluster.complete(admin.execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) }));
    // As the HTTP listener does, which makes no second attempt.
    const { authenticator } = slow.machine.redisListener?.context.backend ?? assert.fail();
    const grant = authenticator.authenticate({ address: 'web', isLocal: false }, [
      passwordCredential(Buffer.from(token)),
    ]);
    assert.equal((await cluster.complete(Promise.resolve(grant))).principal.name, 'web');
  });

  it('serves a read itself whose reply is too large for the log', async () => {
    await sendRequest('SET', 'large', 'x'.repeat(100_000));
    const values = await sendRequest('MGET', ...new Array(220).fill('large'));
    assert.equal(Array.isArray(values) ? values.length : values, 220);
  });

  it('serves them while a peer is frozen', async () => {
    for (const { machine } of cluster.live.filter((node) => node !== slow)) {
      machine.incarnation?.pause();
      const commands = [
        ['INCR', machine.name],
        ['SET', 'other', '1'],
        ['STRLEN', 'key'],
        ['GET', 'key'],
      ];
      const replies = commands.map((command) => connectRedis(slow.machine).send(...command));
      assert.deepEqual(await cluster.complete(Promise.all(replies)), [1, 'OK', 1, '1']);
      machine.incarnation?.resume();
      await cluster.run(2_000);
    }
  });
});
