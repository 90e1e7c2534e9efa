import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { type RunningNode, startNode } from '@holdfast/node';
import { encodeBatch, encodeCommandBody, operationCodes } from '@holdfast/protocol';
import { Log, NodeDisk, readNodeRecord } from '@holdfast/storage';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { store } from '../../sessions/test/harness.ts';
import { connectClient } from '../src/connect.ts';
import { FakeIo } from './fake-io.ts';

/** Leaves a directory like that of a leader that crashed before it replicated its last writes. */
async function appendUncommitted(directory: string, ids: readonly string[]): Promise<void> {
  const disk = new NodeDisk();
  const { clusterId, nodeId } = (await readNodeRecord(disk, directory)) ?? assert.fail();
  const log = await Log.open(disk, { directory: join(directory, 'log'), clusterId, nodeId, randomBytes });
  const commands = ids.map((id) => ({
    identity: undefined,
    operationCode: operationCodes.store,
    body: encodeCommandBody(store(id)),
  }));
  const data = encodeBatch({ originNode: nodeId, originIncarnation: 99, batchNumber: 1, timeMs: Date.now() }, commands);
  const { term } = log.initialState().hardState;
  log.append({ entries: [{ type: 'EntryNormal', index: log.lastIndex() + 1, term, data }] }, assert.ifError);
  await log.close();
}

describe('the backup of a stopped node', () => {
  let node: RunningNode | undefined;
  const root = useTemporaryDirectory('suite', async () => node?.stop());
  const holdfast = (...args: string[]) => Object.assign(new FakeIo(), { connect: connectClient }).run(args);

  async function start(): Promise<string> {
    node = await startNode({ dataDirectory: join(root, 'n1'), listen: '127.0.0.1:0', join: [], log: () => {} });
    return node.address;
  }

  it('undoes no logout whose revision the node had given to an uncommitted write', async () => {
    {
      await using client = new Client({ nodes: [await start()], timeoutMs: 30_000 });
      await client.store('logged-out', 1);
    }
    await node?.stop();
    const [stopped, backup] = [join(root, 'stopped'), join(root, 'backup')];
    await cp(join(root, 'n1'), stopped, { recursive: true });
    await appendUncommitted(stopped, ['x', 'y', 'z']);
    assert.equal((await holdfast('backup', 'create', backup, '--data', stopped)).exitCode, 0);

    const address = await start();
    await using client = new Client({ nodes: [address], timeoutMs: 30_000 });
    await client.delete('logged-out');
    const { stdout } = await holdfast('restore', backup, '--merge', '--json', '--node', address, '--timeout', '30s');
    assert.ok(!(await client.get('logged-out')));
    const { restored, skippedDeleted } = JSON.parse(stdout);
    assert.deepEqual({ restored, skippedDeleted }, { restored: 3, skippedDeleted: 1 });
  });

  it('lists its warnings in the JSON result', async () => {
    await node?.stop();
    await start();
    await node?.stop();
    const { stdout, stderr } = await holdfast(
      'backup',
      'create',
      join(root, 'json'),
      '--data',
      join(root, 'n1'),
      '--json',
    );
    assert.equal(stderr, '');
    assert.match(String(JSON.parse(stdout).warnings), /later writes are not in the backup/);
  });
});
