/** Runs the command with which docs/reference/older-releases.md checks the disks. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { readFromClone } from '../src/applications/recipes.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { runProgram } from '../src/program.ts';

const MEBIBYTE = 1_048_576;
const cli = fileURLToPath(new URL('../../packages/cli/bin/holdfast.js', import.meta.url));

describe('the free space that an upgrade needs', () => {
  it('is printed by one command, which gives no figure without the statistics', async () => {
    const [line] =
      /^holdfast stats .*?\n(?=```)/ms.exec(readFromClone('docs/reference/older-releases.md')) ?? assert.fail();
    const run = async (holdfast: string, env = {}): Promise<string> => {
      const script = `holdfast() { ${holdfast}; }\n${line.replace(/--token-file \S+/, '')}`;
      return (await runProgram(['sh', '-c', script], { env: { ...process.env, ...env } })).stdout;
    };
    await using cluster = await ClusterProcess.start(1);
    await using client = new Client({ nodes: cluster.addresses, timeoutMs: 30_000 });
    await client.store('large', new Uint8Array(4 * MEBIBYTE));
    const env = { HOLDFAST_NODE: cluster.addresses.join(), NODE: process.execPath, CLI: cli };
    assert.equal(await run('"$NODE" "$CLI" "$@"', env), 'each node needs 209 MiB free\n');
    assert.match(await cluster.run('stats'), /^backendStats\.tombstoneStoredBytes\t\d+$/m);
    const tombstones = `printf 'backendStats.tombstoneStoredBytes\\t${8_000 * MEBIBYTE}\\n'`;
    assert.equal(await run(tombstones), 'each node needs 9200 MiB free\n');
    assert.equal(await run('false'), '');
  });
});
