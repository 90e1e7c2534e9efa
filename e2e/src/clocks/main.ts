// npm run prove -- clocks [DIR] [--only PATTERN]
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { ClusterProcess } from '../cluster-process.ts';
import { buildRelease } from '../old-data/releases.ts';
import { print } from '../stress-tests/output.ts';
import { type Case, Deployment } from './deployment.ts';
import { stepsBack } from './steps-back.ts';
import { wrongClocks } from './wrong-clocks.ts';

const TTL_MS = 1_800_000;
const { values, positionals } = parseArgs({ options: { only: { type: 'string' } }, allowPositionals: true });

interface Runnable {
  readonly name: string;
  readonly run: () => Promise<void>;
}

function onNewCluster({ name, errorsMs, release, ttlMs = TTL_MS, run }: Case): Runnable {
  return {
    name,
    async run() {
      await using cluster = await ClusterProcess.start(0);
      const deployment = new Deployment(cluster, ttlMs);
      await deployment.create(errorsMs, release === undefined ? undefined : await buildRelease(release));
      await run(deployment);
    },
  };
}

async function cases(): Promise<Runnable[]> {
  if (positionals.length === 0) return [...wrongClocks, ...stepsBack()].map(onNewCluster);
  // This module ends the process if DIR is missing.
  return (await import('./absolute-times.ts')).absoluteTimes;
}

const pattern = new RegExp(values.only ?? '');
const selected = (await cases()).filter(({ name }) => pattern.test(name));
assert.ok(selected.length > 0, `no case matches ${pattern}`);
for (const { name, run } of selected) {
  print(name);
  await run();
}
print('holds');
