import assert from 'node:assert/strict';
import { operationCodes } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('EXPIRE without a condition', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let machine: Machine;
  /** The operations that the node has proposed. */
  let proposed: number[];

  async function start(): Promise<void> {
    cluster = await VirtualCluster.start({ nodes: 1 });
    machine = cluster.leader?.machine ?? assert.fail();
    const { requests } = machine.node?.replica ?? assert.fail();
    const submitWrite = requests.submitWrite.bind(requests);
    proposed = [];
    requests.submitWrite = (...args) => {
      proposed.push(args[1]);
      submitWrite(...args);
    };
  }

  const send = (...args: string[]) => cluster.complete(connectRedis(machine).send(...args));

  it('is proposed directly, and has the same result as an executed one', async () => {
    await start();
    const state = machine.node?.replica.machine ?? assert.fail();
    const results: unknown[] = [];
    for (const [key, condition, code] of [
      ['plain', [], operationCodes.refresh],
      ['executed', ['XX'], operationCodes.execute],
    ] as const) {
      assert.equal(await send('EXPIRE', key, '100', ...condition), 0);
      await send('RPUSH', key, 'a');
      await send('EXPIRE', key, '100');
      const watcher = connectRedis(machine);
      await cluster.complete(watcher.send('WATCH', key));
      const before = state.revision;
      assert.equal(await send('EXPIRE', key, '100', ...condition), 1);
      assert.equal(proposed.at(-1), code);
      const { events } = state.events({ revision: before + 1, order: 0 }, { touches: true }, { events: 9, bytes: 999 });
      const transaction = [['MULTI'], ['LPOP', key], ['EXEC']].map((command) => watcher.send(...command));
      assert.equal((await cluster.complete(Promise.all(transaction))).at(-1), null);
      results.push([state.get(key)?.revision === before + 1, events.map(({ type }) => type), await send('TTL', key)]);
    }
    assert.deepEqual(results, [
      [true, ['update'], 100],
      [true, ['update'], 100],
    ]);
  });

  it('is executed if its time is past, invalid or beyond the limit', async () => {
    await start();
    await send('SET', 'k', 'v');
    assert.equal(await send('EXPIRE', 'k', '9000000000000000'), 1);
    assert.match(String(await send('EXPIRE', 'k', '1.5')), /not an integer/);
    assert.equal(await send('PEXPIRE', 'k', '0'), 1);
    assert.equal(await send('EXISTS', 'k'), 0);
    assert.ok(!proposed.includes(operationCodes.refresh));
  });
});
