// Tier: short
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { decodeValue } from '@holdfast/protocol';
import { BackupDirectory, checksum, NodeDisk } from '@holdfast/storage';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { builtInVersions, type MachineVersions, readLogRange, SessionMachine } from '../src/index.ts';
import { TinyEngine } from './tiny-engine.ts';

/**
 * A backup that the `holdfast` command of release 0.2.0 wrote, as base64 by file name. Its full link holds a record with an
 * overflowed field name. Its incremental link holds a Redis `DEL` and native commands on IDs, users and field names that
 * begin with a byte order mark, and a patch of a second overflowed record.
 */
const archive = new URL('fixtures/second-release.json.br', import.meta.url);

describe('a log that release 0.2.0 wrote', () => {
  const directory = useTemporaryDirectory('suite');

  before(() => unpackArchive(archive, directory));

  async function replay(versions: MachineVersions) {
    const backup = await BackupDirectory.open({ disk: new NodeDisk(), directory, keyring: undefined, randomBytes });
    const [full, incremental] = backup.links;
    assert.ok(full !== undefined && incremental !== undefined);
    const machine = await SessionMachine.install(new TinyEngine(), backup.read(full), {
      hashBytes: checksum,
      versions,
    });
    assert.equal(machine.shardsDigest(), full.shardsDigest);
    for await (const entry of readLogRange(backup.read(incremental), machine.appliedIndex, checksum))
      machine.apply(entry);
    return { machine, recorded: incremental.shardsDigest };
  }

  it('replays to the digest that it recorded', async () => {
    const { machine, recorded } = await replay(builtInVersions);
    assert.equal(machine.shardsDigest(), recorded);
    assert.equal(machine.get('k'.repeat(62)), undefined);
    assert.deepEqual(decodeValue(machine.get('overflowed')?.data ?? assert.fail()), { a: 2 });
  });

  it('replays to another digest with exact strings, as on a node that had the native addon', async () => {
    const { machine, recorded } = await replay({ ...builtInVersions, hasExactText: true });
    assert.notEqual(machine.shardsDigest(), recorded);
    assert.equal(machine.get(`\uFEFF${'k'.repeat(62)}`), undefined);
  });
});
