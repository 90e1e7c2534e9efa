import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { ClusterProcess, holdfast, type NodeProcess, succeed } from '../src/cluster-process.ts';
import { writeUntilTrimmed } from '../src/log-trimming.ts';

const MEBIBYTE = 1_048_576;

/** A screen with colours and cursor moves, over and over. */
function terminal(sizeBytes: number): Uint8Array {
  const line = (i: number) => `\u001b[${i % 50};1H\u001b[3${i % 8}mline ${i} of a screen \u001b[0m\u2502\r\n`;
  const text = Array.from({ length: 3_000 }, (_, i) => line(i)).join('');
  return new TextEncoder().encode(text).slice(0, sizeBytes);
}

const values: readonly (readonly [name: string, bytes: Uint8Array])[] = [
  // As zlib begins: whoever guesses by the first bytes unpacks what was never packed.
  ['begins with 78 9c', Uint8Array.of(0x78, 0x9c, 1, 2, 3, ...randomBytes(2_000))],
  ['empty', new Uint8Array(0)],
  ['1 MiB', new Uint8Array(randomBytes(MEBIBYTE))],
  ['a terminal session of 83 KB', terminal(83_000)],
];

/** How a node keeps what it stores. */
interface Keeping {
  readonly compression: string;
  readonly isEncrypted: boolean;
}

const keepings: readonly Keeping[] = [
  { compression: 'none', isEncrypted: false },
  { compression: 'deflate', isEncrypted: true },
  { compression: 'brotli', isEncrypted: false },
];
/** Of the nodes that are filled by a snapshot. */
const laterKeepings: readonly Keeping[] = [
  { compression: 'brotli', isEncrypted: true },
  { compression: 'none', isEncrypted: true },
  { compression: 'deflate', isEncrypted: false },
];

describe('values', function () {
  this.timeout(600_000);
  const directory = useTemporaryDirectory();

  const idsOf = (name: string) => ['client', 'command line'].map((writer) => `${writer}: ${name}`);

  /** As the node itself has them. */
  async function check({ name: node, address }: NodeProcess, when: string): Promise<void> {
    await using client = new Client({ nodes: [address], timeoutMs: 60_000 });
    // Not stale: what was acknowledged before has come here then.
    await client.get('any');
    for (const [name, bytes] of values) {
      for (const id of idsOf(name)) {
        const data = (await client.get(id, { stale: true }))?.data as Uint8Array | undefined;
        assert.ok(data !== undefined && Buffer.from(data).equals(bytes), `${id}, read from ${node} ${when}`);
      }
    }
  }

  it('come back as they were, however a node compresses and encrypts them, after restarts and by snapshots', async () => {
    const keyFile = join(directory, 'keys');
    await succeed('key', 'create', keyFile);
    const flagsOf = ({ compression, isEncrypted }: Keeping) => [
      ...['--log-keep-size', '1M', '--compression', compression],
      ...(isEncrypted ? ['--encryption-key-file', keyFile] : []),
    ];
    await using cluster = await ClusterProcess.start(0);
    for (const keeping of keepings) await cluster.add(flagsOf(keeping));
    const first = [...cluster.nodes];
    const [node] = first;
    assert.ok(node !== undefined);
    await using client = new Client({ nodes: [node.address], timeoutMs: 60_000 });
    for (const [name, bytes] of values) {
      const [byClient = '', byCommand = ''] = idsOf(name);
      await client.store(byClient, bytes);
      const file = join(directory, 'value');
      await writeFile(file, bytes);
      await succeed('store', byCommand, `@${file}`, '--raw', '--node', node.address);
      for (const id of [byClient, byCommand]) {
        const { code, stdoutBytes, stderr } = await holdfast([
          'get',
          id,
          '--raw',
          '--node',
          node.address,
          '--timeout',
          '1m',
        ]);
        assert.equal(code, 0, stderr);
        assert.ok(Buffer.from(stdoutBytes).equals(bytes), `${id}, read by the command line`);
      }
    }
    for (const one of first) {
      await check(one, 'as it was stored');
      await one.stop();
      await one.start();
      await check(one, 'after a restart');
    }
    const write = () => client.store('large', new Uint8Array(MEBIBYTE));
    for (const { dataDirectory } of first) await writeUntilTrimmed(dataDirectory, write);
    for (const keeping of laterKeepings) {
      const added = await cluster.add(flagsOf(keeping));
      await check(added, `filled by a snapshot, with ${JSON.stringify(keeping)}`);
    }
    const stdout = await succeed('check', '--json', '--node', cluster.addresses.at(-1) ?? '');
    const report: { equal: boolean; nodes: { name: string; shardHashes: string[] | null }[] } = JSON.parse(stdout);
    assert.equal(report.equal, true, stdout);
    assert.equal(report.nodes.filter(({ shardHashes }) => shardHashes !== null).length, 6, stdout);
  });
});
