// Tier: short
import assert from 'node:assert/strict';
import { chmod, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { replaceJsonFile } from '../src/directory/json-file.ts';
import { DataDirectory, NodeDisk, type StorageError } from '../src/index.ts';
import { nodeRecord as record } from './log-fixtures.ts';

describe('data directory', () => {
  const root = useTemporaryDirectory();
  let path: string;
  beforeEach(() => {
    path = join(root, 'deep', 'data');
  });

  it('is accessible only to its owner, and belongs to no node at first', async () => {
    const directory = await DataDirectory.open(path);
    assert.equal((await stat(path)).mode & 0o777, 0o700);
    assert.equal(await directory.readNode(), undefined);
    await directory.close();
  });

  it("stores the node's identity atomically", async () => {
    const directory = await DataDirectory.open(path);
    await directory.writeNode(record);
    await directory.writeNode({ ...record, bootCounter: 2, hasLog: true });
    await directory.close();
    const again = await DataDirectory.open(path);
    assert.deepEqual(await again.readNode(), { ...record, bootCounter: 2, hasLog: true });
    await again.close();
    assert.deepEqual((await readdir(path)).sort(), ['lock', 'node.json']);
  });

  it('makes the key once, readable by the owner only', async () => {
    const directory = await DataDirectory.open(path);
    assert.deepEqual([...(await directory.privateKey(async () => Uint8Array.of(1, 2), false))], [1, 2]);
    assert.deepEqual([...(await directory.privateKey(async () => assert.fail('there is a key'), true))], [1, 2]);
    const file = join(path, 'peer.key');
    await chmod(file, 0o644);
    await directory.privateKey(async () => assert.fail('there is a key'), true);
    assert.equal((await stat(file)).mode & 0o777, 0o600);
    await directory.close();
  });

  it('keeps its nonce from the first call on, and makes no second key for a node that had one', async () => {
    const directory = await DataDirectory.open(path);
    assert.equal(await directory.nonce(() => 'first'), 'first');
    assert.equal(await directory.nonce(() => 'second'), 'first');
    await assert.rejects(
      directory.privateKey(async () => Uint8Array.of(1), true),
      ({ code }: StorageError) => code === 'DIRECTORY_UNUSABLE',
    );
    await directory.close();
  });

  it('can be used by one opener at a time, and says by whom', async () => {
    const directory = await DataDirectory.open(path);
    await assert.rejects(DataDirectory.open(path), {
      code: 'DIRECTORY_LOCKED',
      message: new RegExp(`in use by process ${process.pid} on host `),
    });
    await directory.close();
    await (await DataDirectory.open(path)).close();
  });

  it('is refused if it or a parent is a file', async () => {
    await writeFile(join(root, 'deep'), '');
    await assert.rejects(DataDirectory.open(path), {
      code: 'DIRECTORY_UNUSABLE',
      message: /cannot create the directory/,
    });
    await assert.rejects(DataDirectory.open(join(root, 'deep')), { code: 'DIRECTORY_UNUSABLE' });
  });

  it('is refused and unlocked if one of its subdirectories is a file', async () => {
    await (await DataDirectory.open(path)).close();
    for (const name of ['log', 'engine', 'snapshots']) {
      await writeFile(join(path, name), '');
      await assert.rejects(DataDirectory.open(path), {
        code: 'DIRECTORY_UNUSABLE',
        message: new RegExp(`/${name}: not a directory; move it elsewhere`),
      });
      await rm(join(path, name));
    }
    await (await DataDirectory.open(path)).close();
  });

  it('is refused if it cannot be created, as in /proc', async function () {
    if (process.platform !== 'linux') skip(this, 'requires Linux');
    const isRefused = {
      code: 'DIRECTORY_UNUSABLE',
      message: /\/proc\/holdfast: cannot create the directory \(ENOENT\)/,
    };
    await assert.rejects(DataDirectory.open('/proc/holdfast'), isRefused);
  });

  for (const data of [
    'log/0000000000000001.log',
    'engine/CURRENT',
    'engine.damaged/CURRENT',
    'snapshots/1-1.snapshot',
    'damaged-1/log/x',
  ]) {
    it(`is refused when there is no node.json, but ${data}; and nothing there is changed`, async () => {
      const file = join(path, data);
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, 'x');
      const directory = await DataDirectory.open(path);
      const [name = ''] = data.split('/');
      await assert.rejects(directory.readNode(), {
        code: 'DIRECTORY_UNUSABLE',
        message: new RegExp(`node\\.json: the file is missing, but .*: ${name};`),
      });
      await directory.close();
      assert.deepEqual((await readdir(path)).sort(), [name, 'lock'].sort());
      assert.equal(await readFile(file, 'utf8'), 'x');
    });
  }

  it('belongs to no node while its subdirectories are empty, as with mounted volumes', async () => {
    await mkdir(join(path, 'log'), { recursive: true });
    const directory = await DataDirectory.open(path);
    await directory.nonce(() => 'of a join that was cut off');
    assert.equal(await directory.readNode(), undefined);
    await directory.close();
  });

  for (const [why, change, message] of [
    ['is cut', (text: string) => text.slice(0, 50), /not valid JSON/],
    ['is not an object', () => '[]', /checksum mismatch/],
    ['lacks a field', (text: string) => text.replace('"nonce"', '"x"'), /checksum mismatch/],
    ['has lost its log, it says', (text: string) => text.replace('"hasLog": true', '"hasLog": false'), /checksum/],
    ['has another id', (text: string) => text.replace('"nodeId": 3', '"nodeId": 2'), /checksum mismatch/],
    ['has another version', (text: string) => text.replace('Version": 1', 'Version": 3'), /checksum mismatch/],
    ['has another checksum', (text: string) => text.replace(/"checksum": \d/, '"checksum": 1'), /checksum mismatch/],
  ] as const) {
    it(`is refused when node.json ${why}`, async () => {
      const directory = await DataDirectory.open(path);
      await directory.writeNode({ ...record, hasLog: true });
      const file = join(path, 'node.json');
      await writeFile(file, change(await readFile(file, 'utf8')));
      await assert.rejects(directory.readNode(), { code: 'DIRECTORY_UNUSABLE', message });
      await directory.close();
    });
  }

  for (const [why, fields, code, message] of [
    ['has a field of a wrong type', { ...record, shards: '64' }, 'DIRECTORY_UNUSABLE', /or invalid fields/],
    ['is of a newer version', { ...record, formatVersion: 2 }, 'NEWER_VERSION', /up to 1/],
  ] as const) {
    it(`is refused when node.json ${why}`, async () => {
      const directory = await DataDirectory.open(path);
      await replaceJsonFile(new NodeDisk(), path, 'node.json', fields);
      await assert.rejects(directory.readNode(), { code, message });
      await directory.close();
    });
  }
});
