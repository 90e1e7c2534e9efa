import assert from 'node:assert/strict';
import { passwordCredential } from '@holdfast/frontend';
import { formatToken, tokenSecretBytes, verifierOf } from '@holdfast/protocol';
import { connectRedis } from '../../simulation/src/redis/simulated-socket.ts';
import { ScriptedCluster, type ScriptedNode } from '../../simulation/test/scripted-cluster.ts';

describe('a node that forwards requests because its disk is slow', () => {
  let cluster: ScriptedCluster;
  let slow: ScriptedNode;
  const ask = (...command: string[]) => cluster.complete(connectRedis(slow.machine).send(...command));

  async function untilForwarding(): Promise<void> {
    const { failover } = cluster.requester(slow.machine).service;
    for (let writes = 0; !failover.isForwarding; await cluster.run(300)) {
      assert.ok(writes++ < 50);
      await ask('SET', 'key', '1');
    }
  }

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true }).grow(3);
    slow = cluster.followers[0] ?? assert.fail();
    slow.machine.trouble.syncMs = () => 200;
    await untilForwarding();
  });

  it('does not announce a renamed key as deleted', async () => {
    const subscriber = connectRedis(slow.machine);
    const events: unknown[] = [];
    subscriber.onPush = ([kind, , event]) => void (kind === 'message' && events.push(event));
    await cluster.complete(subscriber.send('HELLO', '3'));
    void subscriber.send('SUBSCRIBE', '__keyspace@0__:key');
    await cluster.run(1_000);
    await ask('RENAME', 'key', 'other');
    await cluster.run(1_000);
    assert.deepEqual(events, ['rename_from']);
  });

  it('accepts a token that has just been created', async () => {
    const token = formatToken('web', new Uint8Array(tokenSecretBytes));
    const rights = { name: 'web', role: 'app', prefix: null, db: null, validMs: null } as const;
    const admin = cluster.requester(cluster.needLeader().machine);
    await cluster.complete(admin.execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) }));
    // As the HTTP listener does, which makes no second attempt.
    const { authenticator } = slow.machine.redisPort?.facts.backend ?? assert.fail();
    const grant = authenticator.authenticate({ address: 'web', isLocal: false }, [
      passwordCredential(Buffer.from(token)),
    ]);
    assert.equal((await cluster.complete(Promise.resolve(grant))).principal.name, 'web');
  });

  it('counts itself for WAIT only once it has the write', async () => {
    const redis = connectRedis(slow.machine);
    await cluster.run(1_000);
    const replies = [redis.send('SET', 'key', '2'), redis.send('WAIT', '2', '100'), redis.send('WAIT', '2', '0')];
    assert.deepEqual(await cluster.complete(Promise.all(replies)), ['OK', 1, 2]);
  });

  it('serves a read itself whose reply is too large for the log', async () => {
    await ask('SET', 'large', 'x'.repeat(100_000));
    const values = await ask('MGET', ...new Array(220).fill('large'));
    assert.equal(Array.isArray(values) ? values.length : values, 220);
  });

  it('serves them itself if its peer freezes', async () => {
    for (const { machine } of cluster.live.filter((node) => node !== slow)) {
      await untilForwarding();
      machine.life?.pause();
      const commands = [
        ['INCR', machine.name],
        ['SET', 'other', '1'],
        ['STRLEN', 'key'],
        ['GET', 'key'],
      ];
      const replies = commands.map((command) => connectRedis(slow.machine).send(...command));
      assert.deepEqual(await cluster.complete(Promise.all(replies)), [1, 'OK', 1, '1']);
      machine.life?.resume();
      await cluster.run(2_000);
    }
  });
});
