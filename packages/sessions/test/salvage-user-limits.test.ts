import assert from 'node:assert/strict';
import { LossyReplay, readCheckpoint, SessionMachine, salvageCheckpoint } from '../src/index.ts';
import { openAtVersion, options, store } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

describe("a salvage that has lost one of a user's sessions", () => {
  for (const whenFull of ['reject', 'drop-oldest'] as const) {
    it(`reports the sessions that a limit with ${whenFull} would have kept out`, async () => {
      const userLimit = { sessions: 2, whenFull };
      const node = await openAtVersion(4);
      // Each checkpoint writes blocks of its own, so that one session can be lost without the other.
      for (const id of ['first', 'second']) {
        node.done(1_000, store(id, { user: 'user', userLimit }));
        await node.machine.flush({ compacts: false });
      }
      const tail = [
        node.log.add(2_000, [store('third', { user: 'user', userLimit })]),
        node.log.add(2_000, [store('other', { user: 'another', userLimit })]),
      ];
      const excluded = whenFull === 'reject' ? 'third' : 'first';
      let revivals = 0;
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
        const reported = replay.uncertainWrites.flatMap((write) => write.ids);
        assert.ok(!reported.includes('other'));
        if (replay.machine.get(excluded) === undefined) continue;
        assert.ok(reported.includes(excluded), `reported: ${reported}`);
        revivals += 1;
      }
      assert.ok(revivals > 0);
    });
  }
});
