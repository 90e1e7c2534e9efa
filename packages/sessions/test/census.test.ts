// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { SessionMachine } from '../src/index.ts';
import { Driven, openMachine, store } from './harness.ts';
import { entry, makeLog, names } from './random-log.ts';

const groupOf = (id: string): number => id.charCodeAt(0) % 2;

function expectedTotals(machine: SessionMachine): Map<number, object> {
  const totals = new Map<number, object>();
  for (const group of [0, 1]) {
    const ids = names.filter((id) => groupOf(id) === group && machine.get(id) !== undefined);
    const times = ids.flatMap((id) => machine.get(id)?.expiresAt ?? []);
    const meanExpiresAt = Number(times.reduce((sum, time) => sum + BigInt(time), 0n)) / Math.max(1, times.length);
    const sizeBytes = ids.reduce((sum, id) => sum + id.length + (machine.get(id)?.sizeBytes ?? 0), 0);
    if (ids.length > 0) totals.set(group, { count: ids.length, sizeBytes, expiring: times.length, meanExpiresAt });
  }
  return totals;
}

describe('session totals by group', () => {
  it('are exact, whatever is applied before and during the scan', async () => {
    const logs = fc.array(entry, { maxLength: 20, size: 'max' });
    await fc.assert(
      fc.asyncProperty(logs, fc.nat(20), fc.nat(20), async (steps, flushAt, scanAt) => {
        const machine = await openMachine();
        for (const [index, logged] of makeLog(steps).entries.entries()) {
          if (index === flushAt) await machine.flush();
          if (index === scanAt) void machine.census.totals(groupOf);
          machine.apply(logged);
        }
        assert.deepEqual(await machine.census.totals(groupOf), expectedTotals(machine));
      }),
    );
  });

  it('scan only once', async () => {
    const node = await Driven.open();
    await node.machine.census.totals(groupOf);
    node.engine.snapshot = () => assert.fail('a second scan');
    node.done(1_000, store('b', { ttlMs: 500 }));
    const totals = await node.machine.census.totals(groupOf);
    assert.deepEqual([...totals], [[0, { count: 1, sizeBytes: 4, expiring: 1, meanExpiresAt: 1_500 }]]);
  });

  it('start over after a replacing restore', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a'));
    assert.equal((await node.machine.census.totals(groupOf)).size, 1);
    node.done(1_000, { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null });
    node.done(1_000, { type: 'restore-commit', restoreId: 'r', chunks: 0 });
    await node.machine.restores.finish(() => false);
    assert.equal((await node.machine.census.totals(groupOf)).size, 0);
  });
});
