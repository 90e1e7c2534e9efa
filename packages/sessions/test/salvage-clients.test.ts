import assert from 'node:assert/strict';
import { limits, type RequestIdentity } from '@holdfast/protocol';
import { LossyReplay, readCheckpoint, SessionMachine, salvageCheckpoint } from '../src/index.ts';
import { openAtVersion, options, store } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

function identity(client: number, bornMs: number, sequence: number): RequestIdentity {
  return { clientId: new Uint8Array(16).fill(client), bornMs, sequence, lowestUnanswered: 1 };
}

describe('a salvage that has lost the records of clients', () => {
  it('reports the writes that it may have repeated or refused, and no others', async () => {
    const node = await openAtVersion(4);
    const login = { command: store('deleted'), identity: identity(1, 1_000, 1) };
    node.done(1_000, login);
    node.done(1_000, { type: 'delete', ids: ['deleted'] });
    await node.machine.flush();
    const laterMs = limits.clientIdleMs + 2_000;
    const tail = [
      node.log.add(2_000, [login]),
      node.log.add(2_000, [{ command: store('next'), identity: identity(1, 1_000, 2) }]),
      node.log.add(laterMs, [{ command: store('unrelated'), identity: identity(2, laterMs, 1) }]),
    ];
    let repeats = 0;
    for (const key of node.engine.keys) {
      const damaged = node.engine.copy();
      await damaged.write([{ type: 'del', key }]);
      const checkpoint = readCheckpoint(damaged, options.hashBytes);
      if (checkpoint === undefined) continue;
      const salvage = await salvageCheckpoint(checkpoint, options.hashBytes, { precedesReplay: true });
      const engine = new TinyEngine();
      await (await SessionMachine.install(engine, salvage.chunks(), options)).close();
      const replay = await LossyReplay.open(engine, options, salvage);
      for (const entry of tail) replay.apply(entry);
      const isRepeated = replay.machine.get('deleted') !== undefined;
      const reported = replay.uncertainWrites.flatMap(({ ids }) => ids);
      assert.deepEqual(reported, isRepeated ? ['deleted', 'next'] : []);
      assert.ok(!isRepeated || LossyReplay.isNeededAfter(salvage));
      repeats += Number(isRepeated);
    }
    assert.ok(repeats > 0);
  });
});
