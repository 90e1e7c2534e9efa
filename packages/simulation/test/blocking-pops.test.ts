import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { formatToken, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import type { Resp, RespClient } from '../src/redis/resp-client.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { checkUntil } from './run-seeds.ts';

describe('blocking pops in virtual time', () => {
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;
  let third: Machine;

  beforeEach(async () => {
    cluster = await VirtualCluster.start({ cleanupIntervalMs: 0, faults: new Set(['memory-pressure']) });
    leader = cluster.leader?.machine ?? assert.fail();
    const followers = cluster.running.map(({ machine }) => machine).filter((machine) => machine !== leader);
    [follower = assert.fail(), third = assert.fail()] = followers;
  });

  const sendCommand = (machine: Machine, ...args: string[]) => cluster.complete(connectRedis(machine).send(...args));
  const lastIndex = (): number => leader.node?.replica.raft.lastIndex ?? assert.fail();

  async function block(client: RespClient, ...args: string[]): Promise<{ readonly reply: Promise<Resp> }> {
    const reply = client.send(...args);
    await cluster.run(50);
    return { reply };
  }

  function cut(machine: Machine, from: readonly Machine[]): void {
    for (const { name } of from) {
      cluster.world.network.setLink(name, machine.name, 'stalled');
      cluster.world.network.setLink(machine.name, name, 'stalled');
    }
  }

  async function login(name: string, prefix: string, role: 'app' | 'read' = 'app'): Promise<RespClient> {
    const token = formatToken(name, new Uint8Array(TOKEN_SECRET_BYTES).fill(name.length));
    const rights = { name, role, prefix, db: null, validMs: null, ...verifierOf(Buffer.from(token)) };
    await cluster.complete(cluster.requester(leader).execute({ type: 'create-token', ...rights }));
    const client = connectRedis(follower);
    assert.equal(await cluster.complete(client.send('AUTH', token)), 'OK');
    return client;
  }

  it('delivers an element at once after a wait of about a second, when a write would be held back', async () => {
    const { reply } = await block(connectRedis(follower), 'BLPOP', 'q', '5');
    await cluster.run(830);
    await sendCommand(leader, 'RPUSH', 'q', 'job');
    await cluster.run(100);
    assert.deepEqual(await Promise.race([reply, 'still blocked']), ['q', 'job']);
  });

  it('serve a thousand waiters in order, with no log entry while idle and few for each push', async () => {
    const before = lastIndex();
    const served: string[] = [];
    for (let i = 0; i < 1_000; i += 1) {
      const popping = connectRedis(follower).send('BLPOP', 'q', '0');
      void popping.then((reply) => served.push(`${i}:${[reply].flat()[1]}`));
    }
    assert.equal(await sendCommand(third, 'BLPOP', 'q', '3'), null);
    assert.equal(lastIndex(), before);

    await sendCommand(third, 'RPUSH', 'q', '0');
    await cluster.run(100);
    assert.deepEqual(served, ['0:0']);
    // The push, the pop, and the access counts of two nodes.
    assert.ok(lastIndex() - before <= 4, `${lastIndex() - before} entries`);
    const elements = Array.from({ length: 1_000 }, (_, i) => String(i));
    await sendCommand(third, 'RPUSH', 'q', ...elements.slice(1));
    await cluster.until(() => served.length === 1_000);
    assert.deepEqual(
      served,
      elements.map((i) => `${i}:${i}`),
    );
    assert.ok(lastIndex() - before < 10, `${lastIndex() - before} entries`);
  });

  it('keep their order across tokens, and respect roles, scopes and revocation', async () => {
    const [app, reader, revoked] = [
      await login('app', 'a:'),
      await login('reader', 'a:', 'read'),
      await login('revoked', 'a:'),
    ];
    for (const refused of [
      app.send('BLPOP', 'a:q', 'b', '0'),
      app.send('BRPOPLPUSH', 'a:q', 'b', '0'),
      reader.send('BLPOP', 'a:q', '0'),
    ]) {
      assert.match(String(await cluster.complete(refused)), /NOPERM/);
    }
    assert.match(String(await cluster.complete(app.send('CLIENT', 'UNBLOCK', '1'))), /NOPERM/);
    const replies: Promise<Resp>[] = [];
    for (const client of [revoked, connectRedis(follower), app, connectRedis(follower)]) {
      replies.push((await block(client, 'BLPOP', 'a:q', '0')).reply);
    }
    await cluster.complete(cluster.requester(leader).execute({ type: 'revoke-token', name: 'revoked' }));
    await cluster.until(() => revoked.isClosed);
    await sendCommand(leader, 'RPUSH', 'a:q', '1', '2', '3');
    assert.deepEqual(await cluster.complete(Promise.all(replies)), [
      undefined,
      ['a:q', '1'],
      ['a:q', '2'],
      ['a:q', '3'],
    ]);
  });

  it('deliver the element of a pop that outlasts the timeout', async () => {
    await sendCommand(leader, 'RPUSH', 'q', 'a');
    const reply = connectRedis(follower).send('BLPOP', 'q', '0.001');
    const before = lastIndex();
    await cluster.until(() => lastIndex() > before);
    follower.incarnation?.pause();
    await cluster.run(500);
    follower.incarnation?.resume();
    assert.deepEqual(await cluster.complete(reply), ['q', 'a']);
  });

  it('leave blocked time out of the slow log and of command statistics', async () => {
    const { reply } = await block(connectRedis(follower), 'BLPOP', 'q', '0');
    assert.equal(await sendCommand(follower, 'BLPOP', 'other', '5'), null);
    await sendCommand(leader, 'RPUSH', 'q', 'a');
    await cluster.complete(reply);
    assert.deepEqual(await sendCommand(follower, 'SLOWLOG', 'GET'), []);
    const usec = /cmdstat_blpop:calls=2,usec=(\d+)/.exec(
      String(await sendCommand(follower, 'INFO', 'commandstats')),
    )?.[1];
    assert.ok(Number(usec) > 0 && Number(usec) < 100_000, usec);
  });

  it('stay blocked through an election', async () => {
    const { reply } = await block(connectRedis(follower), 'BZPOPMIN', 'z', '0');
    leader.kill();
    await cluster.run(10_000);
    await sendCommand(third, 'ZADD', 'z', '1', 'a');
    assert.deepEqual(await cluster.complete(reply), ['z', 'a', '1']);
  });

  it('stay blocked while their node is overloaded, which refuses only new commands', async () => {
    const { reply } = await block(connectRedis(follower), 'BLPOP', 'q', '0');
    await withThresholds({ 'replica.pendingReadsMax': 0 }, async () => {
      await sendCommand(leader, 'RPUSH', 'q', 'a');
      assert.match(String(await sendCommand(follower, 'BLPOP', 'other', '0')), /LOADING/);
      await cluster.run(4_000);
    });
    assert.deepEqual(await cluster.complete(reply), ['q', 'a']);
  });

  it('are disconnected when memory is low, the one with the most keys first', async () => {
    const large = connectRedis(follower);
    await block(large, 'BLPOP', 'q', ...Array.from({ length: 500 }, (_, i) => `k${i}`), '0');
    const { reply } = await block(connectRedis(follower), 'BLPOP', 'q', '0');
    await withThresholds({ 'frontend.clientBytesMin': 100_000 }, async () => {
      follower.memoryShare = 0.82;
      await cluster.until(() => large.isClosed);
    });
    await sendCommand(leader, 'RPUSH', 'q', 'a');
    assert.deepEqual(await cluster.complete(reply), ['q', 'a']);
  });

  it('are woken through a peer on a node that cannot reach the leader', async () => {
    const { reply } = await block(connectRedis(follower), 'BLPOP', 'q', '0');
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    await sendCommand(third, 'RPUSH', 'q', 'a');
    assert.deepEqual(await cluster.complete(reply, 6_000), ['q', 'a']);
  });

  it('fail with LOADING on a node without a quorum, which disconnects later ones', async () => {
    const { reply } = await block(connectRedis(follower), 'BLPOP', 'q', '0');
    cut(follower, [leader, third]);
    assert.match(String(await cluster.complete(reply, 10_000)), /LOADING/);
    assert.equal(await sendCommand(follower, 'BLPOP', 'q', '0.1'), undefined);
  });

  it('end without a reply when their node stops, and pop nothing', async () => {
    const client = connectRedis(follower);
    const { reply } = await block(client, 'BLPOP', 'q', '0');
    void follower.stop();
    assert.deepEqual([await cluster.complete(reply, 100), client.isBroken], [undefined, false]);
    await sendCommand(leader, 'RPUSH', 'q', 'a');
    await cluster.run(1_000);
    assert.equal(await sendCommand(leader, 'LLEN', 'q'), 1);
  });
});

describe('queues in a simulated cluster under all faults', () => {
  it('duplicate no element, lose none, and wake every blocked client', async () => {
    await checkUntil({ workload: 'queues' }, { redisAcknowledged: 300 });
  });
});
