/** Nodes in this process, on real disks and loopback, that are told with how many others to found a cluster. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DataDirectory } from '@holdfast/storage';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';

describe('a node that is to bootstrap a cluster with others', () => {
  const { directory, start, stop } = useRealNodes({ listen: '127.0.0.1:0' });

  it('resumes from its data, even if --join lists a node of another cluster', async () => {
    const [outsider, before] = [await start('a', {}), await start('b', {})];
    await stop(before);
    const after = await start('b', { listen: before.address, join: [outsider.address, before.address], expect: 9 });
    assert.equal(after.clusterId, before.clusterId);
  });

  it('joins an existing cluster instead of bootstrapping one', async () => {
    const member = await start('a', {});
    const { clusterId } = await start('b', { join: [member.address, '127.0.0.1:1'], expect: 2 });
    assert.equal(clusterId, member.clusterId);
  });

  it('refuses to bootstrap alone after it has agreed with other nodes', async () => {
    const data = await DataDirectory.open(join(directory, 'a'));
    const other = { nodeId: 2, peerId: 'p', name: 'n2', address: 'n2:7400', nonce: 'n', machineVersion: 1 };
    await data.writeAgreement({ clusterId: 'c', shards: 64, founders: [other], isWithdrawn: false });
    await data.close();
    await assert.rejects(start('a', {}), /a belongs to an unfinished cluster bootstrap with n2 \(n2:7400\)/);
  });

  it('waits indefinitely, until it is stopped', async () => {
    const abort = new AbortController();
    const starting = start('a', { join: ['127.0.0.1:1', '127.0.0.1:2'], expect: 2, signal: abort.signal });
    setTimeout(() => abort.abort(), 100);
    await assert.rejects(starting, { code: 'NOT_READY' });
  });
});
