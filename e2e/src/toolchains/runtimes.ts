/** Test runners and runtimes, whose globals differ from those of Node.js. */
import { until } from '../../../test-kit/src/waiting.ts';
import type { Toolchain } from './project.ts';

const test = `
  test('stores and reads a session', async () => {
    const client = new Client({ nodes: ['127.0.0.1:7400'], timeoutMs: 60_000, allowExitOnIdle: true });
    await client.store('test', { bytes: new Uint8Array(3) });
    await client.txn({ thenDo: [{ type: 'patch', id: 'test', set: { user: 'åda' } }] });
    const { data } = await client.get('test');
    expect([data.user, data.bytes.length]).toEqual(['åda', 3]);
    await expect(client.store('test', 1, { ifAbsent: true })).rejects.toBeInstanceOf(RequestError);
    await client.close();
  }, 120_000);`;

/** Counts until its input ends, and a little further. */
const counter = `
  import assert from 'node:assert/strict';
  import { Client } from 'holdfast/client';
  const client = new Client({ nodes: ['127.0.0.1:7400'] });
  await client.store('counter', { count: 0 });
  let count = 0;
  let last = 100_000;
  process.stdin.on('end', () => (last = count + 100)).resume();
  console.log('counting');
  for (; count < last; count += 1) await client.increment('counter', 'count');
  assert.deepEqual((await client.get('counter')).data, { count });
  await client.close();`;

export const runtimes: Readonly<Record<string, Toolchain>> = {
  jest: {
    packages: ['jest@30.5.2', 'jest-environment-jsdom@30.5.2'],
    async check(project) {
      await project.write({ 'main.test.cjs': `const { Client, RequestError } = require('holdfast/client');${test}` });
      for (const environment of ['node', 'jsdom']) await project.run('jest', '--env', environment);
    },
  },
  vitest: {
    packages: ['vitest@4.1.12', 'jsdom@26'],
    async check(project) {
      await project.write({ 'main.test.js': `import { Client, RequestError } from 'holdfast/client';${test}` });
      for (const name of ['node', 'jsdom']) await project.run('vitest', 'run', '--globals', '--environment', name);
    },
  },
  bun: {
    packages: ['bun@1.4.4'],
    async check(project) {
      await project.write({ 'main.js': counter });
      await using program = project.start(['bun', 'main.js']);
      await program.printed(/counting/);
      const leader = await until('a leader', () => project.cluster.leader());
      await leader.kill();
      program.child.stdin.end();
      await program.succeeded();
      await leader.start();
    },
  },
};
