// Tier: short
import assert from 'node:assert/strict';
import { ConnectionMeter } from '@holdfast/monitoring';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ConnectionLimits, type ListenerSlots } from '../src/resources/connection-limits.ts';

const GIBIBYTE = 2 ** 30;
let logged = '';

function limitsOf(descriptorsMax: number | undefined, memoryLimitBytes = Number.POSITIVE_INFINITY): ConnectionLimits {
  const log = (_level: string, message: string): void => {
    logged = message;
  };
  const ports = { clock: new ManualClock(), log, meter: new ConnectionMeter() };
  return new ConnectionLimits({ ...ports, descriptorsMax, memoryLimitBytes });
}

/** @returns how many connections stay open */
function flood(slots: ListenerSlots, count: number): number {
  let displaced = 0;
  for (let i = 0; i < count; i += 1) slots.take(() => displaced++);
  return count - displaced;
}

describe('connection limits', () => {
  for (const descriptorsMax of [512, 1_024, 4_096, 20_000]) {
    it(`leave descriptors for files when all listeners are flooded, with a limit of ${descriptorsMax}`, () => {
      const limits = limitsOf(descriptorsMax);
      const listeners = (['redis', 'http', 'native', 'sentinel'] as const).map((name) =>
        limits.listener(name, 10_000, 1),
      );
      const open = listeners.reduce((sum, slots) => sum + flood(slots, 11_000), limits.handshakesMax);
      assert.ok(open <= 0.8 * descriptorsMax - 96 && open > 0.5 * descriptorsMax, `${open} are open`);
      for (const slots of listeners) assert.ok(slots.open >= 16);
    });
  }

  it('follow the listener, the descriptors or the memory, whichever allows least', () => {
    assert.equal(limitsOf(20_000).listener('redis', 10_000, 8_192).max, 10_000);
    assert.equal(limitsOf(1_024).listener('redis', 10_000, 8_192).max, 424);
    assert.equal(limitsOf(undefined, 256 * 1_048_576).listener('redis', 10_000, 8_192).max, 4_096);
  });

  for (const [descriptorsMax, memoryLimitBytes, max, remedy] of [
    [20_000, 3 * GIBIBYTE, 6_144, 'raise --max-memory'],
    [4_096, 3 * GIBIBYTE, 2_236, 'raise ulimit -n'],
    [20_000, Number.POSITIVE_INFINITY, 1_000, 'set --max-memory'],
  ] as const) {
    it(`allow ${max} native connections, and then advise to ${remedy}`, () => {
      const limits = limitsOf(descriptorsMax, memoryLimitBytes);
      const slots = limits.nativeListener();
      assert.ok(flood(slots, 7_000) < limits.connectionsMax);
      assert.equal(slots.open, max);
      assert.ok(logged.endsWith(`, or ${remedy}`), logged);
    });
  }

  it('never displace an administrator for an idle connection, and reuse a released slot once', () => {
    const slots = limitsOf(undefined).listener('native', 1, 1);
    const first = slots.take(() => assert.fail('an ordinary slot is never displaced'));
    const administrator = slots.take(() => assert.fail('the administrator was displaced'));
    administrator.keep();
    assert.deepEqual([first.isReserved, administrator.isReserved], [false, true]);
    assert.equal(flood(slots, 100), 15);
    first.release();
    first.release();
    assert.deepEqual([slots.open, slots.rejected, slots.take(() => {}).isReserved], [0, 101, false]);
  });
});
