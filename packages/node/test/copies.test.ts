/** Copied data directories and keys, with whole nodes on real disks and loopback. */

import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Client } from '@holdfast/client';
import type { MemberInfo } from '@holdfast/protocol';
import { createHost } from '@holdfast/transport';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import type { NodeConfig } from '../src/index.ts';
import { KeyProbe } from '../src/start/key-probe.ts';
import { systemPlatform } from '../src/system-platform.ts';

describe('a copied data directory', () => {
  const names = ['n1', 'n2', 'n3'];
  const elsewhere = { listen: '127.0.0.1:0' };
  const { directory: root, running, start, stop } = useRealNodes({ backend: 'memory' }, 'suite');

  const addressOf = (name: string) => running.get(name)?.address ?? assert.fail(`${name} is not running`);
  const copyOf = (name: string) => ({ code: 'NOT_AUTHORISED', message: new RegExp(`is a copy.*${addressOf(name)}`) });
  const joining = () => ({ ...elsewhere, join: [addressOf('n1')] });
  const copy = (from: string, to: string) =>
    cp(join(root, from), join(root, to), { recursive: true, filter: (path) => basename(path) !== 'lock' });

  async function members(): Promise<readonly MemberInfo[]> {
    await using client = new Client({ nodes: [addressOf('n1')], timeoutMs: 20_000 });
    await client.store('barrier', {});
    return (await client.execute<'members'>({ type: 'members' })).items;
  }

  /** Restarts a node, and copies its directory while it is stopped. */
  async function restart(name: string, copies: readonly string[], config: Partial<NodeConfig> = {}): Promise<void> {
    await stop(name);
    for (const to of copies) await copy(name, to);
    await start(name, config);
  }

  before(async () => {
    for (const name of names) await start(name, { name, ...(name === 'n1' ? elsewhere : joining()) });
  });

  it('is refused beside its original, and afterwards also while the original is down', async () => {
    const before = await members();
    for (const name of names) {
      await restart(name, [`${name}-copy`]);
      const refusal = copyOf(name);
      await assert.rejects(start(`${name}-copy`, elsewhere), refusal);
      await stop(name);
      await assert.rejects(start(`${name}-copy`, elsewhere), refusal);
      await start(name);
    }
    assert.deepEqual(await members(), before);
  });

  it('is refused when the original has moved since, whether its log is intact or lost', async () => {
    await restart('n3', ['intact', 'damaged'], elsewhere);
    const before = await members();
    assert.equal(before.find(({ name }) => name === 'n3')?.address, addressOf('n3'));
    await rm(join(root, 'damaged', 'log'), { recursive: true });
    await assert.rejects(start('intact', elsewhere), copyOf('n3'));
    await assert.rejects(start('damaged', elsewhere), copyOf('n3'));
    assert.deepEqual(await members(), before);
  });

  it('cannot join with only the key of a running member', async () => {
    const before = await members();
    for (const name of names) {
      await copy(`${name}/peer.key`, `${name}-key/peer.key`);
      await assert.rejects(start(`${name}-key`, joining()), copyOf(name));
    }
    assert.deepEqual(await members(), before);
  });

  it('cannot join with the advertised address of a running member', async () => {
    const config = { ...joining(), name: 'n4', advertise: addressOf('n2') };
    await assert.rejects(start('n4', config), { code: 'VALIDATION', message: /n2 is already running at/ });
  });

  it('cannot join with the name of one member and the key of another', async () => {
    await stop('n3');
    await copy('n3/peer.key', 'mixed/peer.key');
    await assert.rejects(
      start('mixed', { ...joining(), name: 'n2' }),
      /named n2, but its peer.key belongs to member n3/,
    );
    await start('n3');
  });

  it('takes over once the original is stopped and the marker is deleted', async () => {
    await restart('n2', ['moved']);
    await assert.rejects(start('moved', elsewhere), copyOf('n2'));
    await stop('n2');
    await rm(join(root, 'moved', 'copy.json'));
    await start('moved', elsewhere);
    assert.equal((await members()).findLast(({ name }) => name === 'n2')?.address, addressOf('moved'));
  });

  it('keeps a successor when the arguments of replace are swapped', async () => {
    await stop('n3');
    await start('successor', { ...joining(), name: 'successor' });
    const before = await members();
    const idOf = (name: string) => before.find((member) => member.name === name)?.nodeId ?? 0;
    await using client = new Client({ nodes: [addressOf('n1')], timeoutMs: 20_000 });
    const swapped = client.execute({ type: 'replace-member', oldId: idOf('successor'), newId: idOf('n3') });
    await assert.rejects(swapped, /is down and cannot replace/);
  });

  it('keeps a removed member out when its log is lost', async () => {
    const nodeId = (await members()).find(({ name }) => name === 'n3')?.nodeId ?? 0;
    await using client = new Client({ nodes: [addressOf('n1')], timeoutMs: 20_000 });
    await client.execute({ type: 'remove-member', nodeId });
    await rm(join(root, 'n3', 'log'), { recursive: true });
    await assert.rejects(start('n3'), /was removed from the cluster/);
    assert.ok((await members()).every(({ name }) => name !== 'n3'));
  });
});

describe('the key probe', () => {
  it('distinguishes another process with this key from this process and from other keys', async () => {
    const host = await createHost({ listen: '127.0.0.1:0' });
    const outsider = await createHost({});
    try {
      const own = new KeyProbe(systemPlatform, host.peerId);
      own.serveOn(host);
      const probes = [new KeyProbe(systemPlatform, host.peerId), own, new KeyProbe(systemPlatform, outsider.peerId)];
      const results = await Promise.all(probes.map((probe) => probe.hasSameKey(host.address ?? '')));
      assert.deepEqual(results, [true, false, false]);
    } finally {
      await Promise.all([host.close(), outsider.close()]);
    }
  });
});
