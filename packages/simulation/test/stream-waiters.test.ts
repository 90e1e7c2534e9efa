import assert from 'node:assert/strict';
import { formatToken, MACHINE_VERSION_MAX, sinceVersion, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('streams in virtual time', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;

  async function start(firstVersion: number = MACHINE_VERSION_MAX): Promise<void> {
    cluster = await VirtualCluster.start({ cleanupIntervalMs: 0, firstVersion });
    leader = cluster.leader?.machine ?? assert.fail();
    follower = cluster.running.find(({ machine }) => machine !== leader)?.machine ?? assert.fail();
    if (firstVersion >= sinceVersion.actors) return;
    // Write the log as an earlier release did, without actors.
    for (const { requests } of cluster.running.map(({ node }) => node.replica)) {
      const submitWrite = requests.submitWrite.bind(requests);
      requests.submitWrite = (identity, ...rest) => submitWrite({ ...identity, actor: undefined }, ...rest);
    }
  }

  const send = (line: string, client = connectRedis(follower)) => client.send(...line.split(' ')).then(String);
  const sendCommand = (...args: Parameters<typeof send>) => cluster.complete(send(...args));

  it('keep readers and consumers blocked without log entries, and through an election', async () => {
    await start();
    await sendCommand('XADD s 1 f old');
    await sendCommand('XGROUP CREATE s g $');
    const numbers = Array.from({ length: 30 }, (_, i) => i + 2);
    const readers = numbers.map(() => send('XREAD COUNT 1 BLOCK 0 STREAMS s $'));
    const consumers = numbers.map((i) => send(`XREADGROUP GROUP g c${i} COUNT 1 BLOCK 0 STREAMS s >`));
    await cluster.run(10_000);
    const { raft } = leader.node?.replica ?? assert.fail();
    const { lastIndex } = raft;
    await cluster.run(10_000);
    assert.equal(raft.lastIndex, lastIndex);
    leader.kill();
    for (const i of numbers) await sendCommand(`XADD s ${i} f new`);
    assert.deepEqual(new Set(await cluster.complete(Promise.all(readers))), new Set(['s,2-0,f,new']));
    assert.deepEqual(
      await cluster.complete(Promise.all(consumers)),
      numbers.map((i) => `s,${i}-0,f,new`),
    );
  });

  it('respect the scope of a token', async () => {
    await start();
    const token = formatToken('app', new Uint8Array(TOKEN_SECRET_BYTES));
    const rights = { name: 'app', role: 'app', prefix: 'a:', db: null, validMs: null } as const;
    await cluster.complete(
      cluster.requester(leader).execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) }),
    );
    const app = connectRedis(follower);
    await sendCommand(`AUTH ${token}`, app);
    for (const line of [
      'XREAD BLOCK 0 STREAMS a:s b 0 0',
      'XREADGROUP GROUP streams a:s NOACK STREAMS b >',
      'XGROUP CREATE b a:g 0 MKSTREAM',
      'XINFO STREAM b',
      "EVAL return(redis.call('XREAD','STREAMS','b',0)) 0",
    ])
      assert.match(await sendCommand(line, app), /NOPERM/, line);
    const reply = send('XREAD BLOCK 0 STREAMS a:s $', app);
    await cluster.run(100);
    await sendCommand('XADD a:s 1 f v');
    assert.equal(await cluster.complete(reply), 'a:s,1-0,f,v');
  });

  it('shrink, but do not grow, over a quota', async () => {
    await start();
    for (const line of ['XADD s 1 f v', 'XADD s 2 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >'])
      await sendCommand(line);
    const quota = { prefix: 's', db: 0, sessionsMax: null, sizeBytesMax: 1, evictAfterMs: null };
    await cluster.complete(cluster.requester(leader).execute({ type: 'set-quota', ...quota }));
    await cluster.run(5_000);
    assert.match(await sendCommand('XADD s 3 f v'), /OOM/);
    assert.equal(await sendCommand('XREADGROUP GROUP g c STREAMS s 1'), 's,2-0,f,v');
    for (const line of ['XACK s g 1', 'XDEL s 1', 'XTRIM s MAXLEN 0']) assert.equal(await sendCommand(line), '1', line);
  });

  it('are consumed by a new consumer after they have filled a quota', async () => {
    await start();
    const quota = { prefix: 's', db: 0, sessionsMax: null, sizeBytesMax: 3_000, evictAfterMs: null };
    await cluster.complete(cluster.requester(leader).execute({ type: 'set-quota', ...quota }));
    await sendCommand('XGROUP CREATE s g 0 MKSTREAM');
    for (let i = 1; i < 60; i += 1) await sendCommand(`XADD s ${i} f v`);
    assert.match(await sendCommand('XADD s * f v'), /OOM/);
    for (let i = 1; i <= 5; i += 1) {
      assert.equal(await sendCommand('XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS s >'), `s,${i}-0,f,v`);
      for (const line of [`XACK s g ${i}`, `XDEL s ${i}`]) assert.equal(await sendCommand(line), '1');
    }
    assert.equal(await sendCommand('XADD s 60 f v'), '60-0');
  });

  describe('far over a quota', () => {
    const successor = 'w'.repeat(1_024);
    const repeat = (count: number, args: string) => sendCommand(`EVAL for\ti=1,${count}\tdo\tredis.call(${args})end 0`);

    async function fill(version?: number): Promise<void> {
      await start(version);
      await sendCommand('XGROUP CREATE s g 0 MKSTREAM');
      await repeat(300, "'XADD','s',i,'f','v'");
      await sendCommand('XREADGROUP GROUP g c COUNT 91 STREAMS s >');
      const quota = { prefix: 's', db: 0, sessionsMax: null, sizeBytesMax: 1_000, evictAfterMs: null };
      await cluster.complete(cluster.requester(leader).execute({ type: 'set-quota', ...quota }));
      await cluster.run(5_000);
    }

    it('deliver small batches, also to a successor with a longer name', async () => {
      await fill();
      assert.match(await sendCommand('XREADGROUP GROUP g c STREAMS s >'), /OOM.*with COUNT/);
      assert.equal(await sendCommand(`XAUTOCLAIM s g ${successor} 0 0 COUNT 1`), '2-0,1-0,f,v,');
      assert.equal(await sendCommand(`XCLAIM s g ${successor} 0 2`), '2-0,f,v');
      assert.equal(await sendCommand(`XREADGROUP GROUP g ${successor} COUNT 1 STREAMS s >`), 's,92-0,f,v');
      assert.match(
        await sendCommand(`XREADGROUP GROUP g ${'n'.repeat(50)} COUNT 100 STREAMS s >`),
        /^s,93-0.*192-0,f,v$/,
      );
      assert.match(await sendCommand('XADD s * f v'), /OOM/);
    });

    it('bound the groups and consumers that deliveries add', async () => {
      await fill();
      const script = "redis.call('XGROUP','CREATE','s','h',0)redis.call('XGROUP','CREATECONSUMER','s','h','c')";
      assert.match(await sendCommand(`EVAL ${script} 0`), /OOM/);
      for (let round = 1; round <= 7; round += 1)
        assert.match(
          await repeat(200, `'XGROUP','CREATECONSUMER','s','g','${round}:'..i`),
          round < 7 ? /null/ : /OOM.*unused consumers/,
        );
      assert.equal(await sendCommand('XREADGROUP GROUP g c COUNT 1 STREAMS s >'), 's,92-0,f,v');
    });

    it('refuse deliveries at version 7, whose logs must replay unchanged', async () => {
      await fill(7);
      assert.match(await sendCommand('XREADGROUP GROUP g c COUNT 1 STREAMS s >'), /OOM/);
    });
  });
});
