import assert from 'node:assert/strict';
import type { ClientCommand } from '@holdfast/protocol';
import { restoreChunks } from '@holdfast/sessions';
import { checksum } from '@holdfast/storage';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { additions, edit, effects } from '../../sessions/test/collection-harness.ts';
import { openAtVersion } from '../../sessions/test/harness.ts';
import { codeOf, TestClient } from './test-client.ts';

describe('the commit of a restore', () => {
  it('is proposed only if the collections are sound, and its retry gets the same reply', async () => {
    const source = await openAtVersion(3, { hashBytes: checksum });
    source.done(1, effects(edit('set', 'set', null, additions('set', 50))));
    const snapshot = await source.machine.snapshotChunks();
    const chunks: Uint8Array[] = [];
    for await (const { chunk } of restoreChunks(snapshot.chunks, checksum, 1_000)) chunks.push(chunk);

    const cluster = await new ScriptedCluster({ seed: 17 }).grow(3);
    const client = new TestClient(cluster);
    const write = async (nodeId: number, command: ClientCommand, identity = client.next()) =>
      codeOf(await client.write(cluster.node(nodeId), command, identity));
    for (const [upload, expected] of [
      [[...chunks, ...chunks], 'VALIDATION'],
      [chunks, 'ok'],
    ] as const) {
      assert.equal(
        await write(1, { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null }),
        'ok',
      );
      for (const [number, chunk] of upload.entries()) {
        assert.equal(await write(1, { type: 'restore-chunk', restoreId: 'r', number, chunk }), 'ok');
      }
      const identity = client.next();
      const commit = { type: 'restore-commit', restoreId: 'r', chunks: upload.length } as const;
      for (const nodeId of [2, 3]) assert.equal(await write(nodeId, commit, identity), expected);
      await write(1, { type: 'restore-drop', restoreId: 'r' });
    }
  });
});
