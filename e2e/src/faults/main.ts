// The stress test with damaged disks: npm run prove -- faults [--rounds 20] [--faults a,b] [--seed 1]
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { fsyncError, fullDisk } from './disk-faults.ts';
import { logBit, oldCopy, tornTail } from './log-faults.ts';
import { runFaults } from './rounds.ts';
import { engineBit, snapshotBit } from './state-faults.ts';

const all = [fsyncError, tornTail, logBit, engineBit, oldCopy, fullDisk, snapshotBit];
const { rounds, seed, faults: names } = integerOptions({ rounds: 20, seed: 1 }, ['faults']);
const possible = [];
for (const [name, fault] of chosen('faults', names, Object.fromEntries(all.map((one) => [one.name, one])))) {
  const missing = await fault.missing?.();
  if (missing === undefined) possible.push(fault);
  else console.log(`${name}: skipped, this machine lacks ${missing}`);
}
// Faults with the same setting share a cluster.
for (const setting of new Set(possible.map((fault) => fault.setting))) {
  const faults = possible.filter((fault) => fault.setting === setting);
  await runFaults(setting, seed, ...faults.map((fault) => [fault, rounds] as const));
}
console.log('holds');
