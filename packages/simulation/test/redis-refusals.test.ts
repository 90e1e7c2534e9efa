import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { formatToken, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('Redis clients of a node that cannot serve them', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;
  let third: Machine;

  beforeEach(async () => {
    cluster = await VirtualCluster.start({ cleanupIntervalMs: 0 });
    leader = cluster.leader?.machine ?? assert.fail();
    const followers = cluster.running.map(({ machine }) => machine).filter((machine) => machine !== leader);
    [follower = assert.fail(), third = assert.fail()] = followers;
  });

  /** Sends one pipeline on a new connection. A reply is `undefined` if the connection was closed first. */
  async function sendCommand(lines: readonly string[], withinMs = 100): Promise<string[]> {
    const client = connectRedis(follower);
    const replies = Promise.all(lines.map((line) => client.send(...line.split(' '))));
    return (await cluster.complete(replies, withinMs)).map(String);
  }

  for (const fault of ['killed', 'frozen']) {
    it(`are disconnected at once when its peers have been ${fault} for long, and PING and INFO say why`, async () => {
      const token = formatToken('web', new Uint8Array(TOKEN_SECRET_BYTES));
      const rights = { role: 'app', prefix: null, db: null, validMs: null, ...verifierOf(Buffer.from(token)) } as const;
      await cluster.complete(cluster.requester(leader).execute({ type: 'create-token', name: 'web', ...rights }));
      for (const machine of [leader, third]) fault === 'killed' ? machine.kill() : machine.incarnation?.pause();
      await cluster.run(12_000);
      for (const line of ['GET k', 'INCR k', 'WATCH k', 'DBSIZE', 'BLPOP k 0', `AUTH ${token}`])
        assert.deepEqual(await sendCommand([line]), ['undefined'], line);
      const noQuorum = 'Error: LOADING this node cannot reach a quorum';
      assert.deepEqual(await sendCommand(['PING']), [noQuorum]);
      // After a disconnect or LOADING, redis-py would publish again.
      assert.match((await sendCommand(['PUBLISH c m', 'INCR k'])).join(' '), /^0 Error: ERR /);
      const [info = '', afterInfo] = await sendCommand(['INFO health', 'INCR k']);
      assert.deepEqual([/holdfast_health:(\w+)/.exec(info)?.[1], afterInfo], ['no_quorum', noQuorum]);
      fault === 'killed' ? third.start() : third.incarnation?.resume();
      await cluster.until(() => third.serving !== undefined);
      await cluster.run(3_000);
      assert.deepEqual(await sendCommand(['INCR k']), ['1']);
    });

    it(`get no error when the leader is ${fault}`, async () => {
      fault === 'killed' ? leader.kill() : leader.incarnation?.pause();
      for (let count = 1; count <= 60; count += 1) {
        assert.deepEqual(await sendCommand(['INCR k'], 3_000), [`${count}`]);
        await cluster.run(100);
      }
    });
  }

  it('get no error when the quorum is lost only briefly', async () => {
    for (const machine of [leader, third]) machine.kill();
    await cluster.run(100);
    third.start();
    assert.deepEqual(await sendCommand(['INCR k'], 3_000), ['1']);
  });

  it('wait for as long as a queue is full', async () => {
    const client = connectRedis(follower);
    const { replies } = await withThresholds({ 'replica.pendingReadsMax': 0 }, async () => {
      const sent = Promise.all([client.send('GET', 'k'), client.send('ECHO', 'a'), client.send('INCR', 'k')]);
      await cluster.run(10_000);
      return { replies: sent };
    });
    assert.deepEqual(await cluster.complete(replies), [null, 'a', 1]);
  });

  it('get LOADING only if no write of their pipeline is executed', async () => {
    const codes = async (...lines: string[]) =>
      (await sendCommand(lines, 10_000)).map((reply) => reply.split(' ')[1] ?? reply);
    await withThresholds({ 'replica.pendingReadsMax': 0 }, async () => {
      assert.deepEqual(await codes('INCR k', 'BLPOP q 0'), ['1', 'ERR']);
      assert.deepEqual(await codes('BLPOP q 0', 'INCR k'), ['ERR', '2']);
      assert.deepEqual(await codes('SPUBLISH c m', 'WATCH k'), ['0', 'ERR']);
      const client = connectRedis(follower);
      for (const write of ['INCR k', 'PUBLISH c m']) {
        await cluster.complete(client.send(...write.split(' ')));
        assert.match(String(await cluster.complete(client.send('BLPOP', 'q', '0'))), /LOADING/, write);
      }
    });
    for (const machine of [leader, third]) machine.kill();
    const [read, write] = await sendCommand(['GET k', 'INCR k'], 10_000);
    assert.match(`${read} ${write}`, /^Error: ERR .* Error: ERR outcome unknown|^Error: LOADING .* Error: LOADING /);
  });
});
