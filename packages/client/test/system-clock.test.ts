// Tier: short
import assert from 'node:assert/strict';
import { systemClock } from '../src/runtime/environment.ts';

describe("the client's system clock", () => {
  it('runs an overdue timer without the warning that Node.js 24 prints for a negative delay', async () => {
    const warnings: string[] = [];
    const record = ({ name }: Error): void => void warnings.push(name);
    process.on('warning', record);
    await new Promise<void>((resolve) => systemClock.after(-5, resolve));
    process.off('warning', record);
    assert.deepEqual(warnings, []);
  });
});
