import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import fc from 'fast-check';
import { SessionMachine } from '../src/index.ts';
import { itemBatches, itemKinds } from '../src/snapshots/snapshot-items.ts';
import { additions, edit, effects } from './collection-harness.ts';
import { each, openAtVersion, openMachine, options, store, takeSnapshot } from './harness.ts';
import { entry } from './random-log.ts';
import { TinyEngine } from './tiny-engine.ts';

async function kindsOf(chunks: readonly Uint8Array[]): Promise<Set<number>> {
  const kinds = new Set<number>();
  for await (const items of itemBatches(each(chunks))) for (const { kind } of items) kinds.add(kind);
  return kinds;
}

describe('a snapshot of blocks', () => {
  it('gives the receiver the same rows, after a restart too, and the same replies from then on', async () => {
    const steps = fc.array(fc.tuple(entry, fc.boolean()), { maxLength: 20, size: 'max' });
    const property = fc.asyncProperty(steps, fc.nat(), async (plan, at) => {
      const sender = await openAtVersion(5, { blocks: { blockBytes: 128, segmentBytes: 512, mergeWidth: 3 } });
      sender.done(1, effects(edit('list', 'list', null, additions('list', 60))));
      const cut = at % (plan.length + 1);
      let timeMs = 1_000;
      const apply = ([{ stepMs, commands }]: (typeof plan)[number]) => {
        timeMs += stepMs;
        return sender.applyAll(
          timeMs,
          commands.map(({ command }) => command),
        );
      };
      for (const step of plan.slice(0, cut)) {
        apply(step);
        if (step[1]) await sender.machine.flush();
      }
      const { chunks } = await takeSnapshot(sender.machine, true);
      assert.equal((await kindsOf(chunks)).has(itemKinds.session), false);
      const engine = new TinyEngine();
      await SessionMachine.install(engine, each(chunks), options);
      const receiver = await openMachine(engine);
      assert.deepEqual(await takeSnapshot(receiver), await takeSnapshot(sender.machine));
      for (const step of plan.slice(cut)) {
        const applied = apply(step);
        assert.deepEqual(receiver.apply(sender.log.entries.at(-1) ?? assert.fail()), applied);
      }
      assert.deepEqual(await takeSnapshot(receiver), await takeSnapshot(sender.machine));
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it('leaves an empty state if the receiver restarts before it completes the installation', async () => {
    const node = await openAtVersion(5);
    node.done(1, store('a'));
    const engine = new TinyEngine();
    const { chunks } = await takeSnapshot(node.machine, true);
    await SessionMachine.stage(engine, each(chunks), { ...options, blocks: { batchBytes: 1 } });
    await setImmediate();
    assert.ok(engine.size > 0);
    assert.equal((await openMachine(engine)).get('a'), undefined);
    assert.equal(engine.size, 0);
  });

  it('is not sent at version 4, which has members that cannot read it', async () => {
    const node = await openAtVersion(4);
    node.done(1, store('a'));
    assert.deepEqual(await takeSnapshot(node.machine, true), await takeSnapshot(node.machine));
  });

  it('is refused, and leaves an empty engine, whichever byte is changed', async () => {
    const node = await openAtVersion(5);
    node.done(1, store('a', { user: 'ann' }));
    const bytes = Buffer.concat((await takeSnapshot(node.machine, true)).chunks);
    for (let at = 0; at < bytes.length; at += 1) {
      const engine = new TinyEngine();
      const changed = bytes.map((byte, position) => (position === at ? byte ^ 0x10 : byte));
      const code = /CORRUPT|UPGRADE_REQUIRED/;
      await assert.rejects(SessionMachine.install(engine, each([changed]), options), { code }, `byte ${at}`);
      assert.equal(engine.size, 0);
    }
  });
});
