import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeAbandoned, temporaryDirectory } from '../src/temporary-directory.ts';

describe('temporary directories', () => {
  const { TMPDIR } = process.env;
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-cli-'));
    process.env.TMPDIR = directory;
  });
  afterEach(() => {
    if (TMPDIR === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = TMPDIR;
    rmSync(directory, { recursive: true });
  });

  /** What a killed process leaves behind. */
  function abandon(name: string, createdAs = name): void {
    mkdirSync(join(directory, name, 'lock'), { recursive: true });
    writeFileSync(join(directory, name, 'temporary'), createdAs);
  }

  it('keeps a data directory with a similar name, and a saved copy of a temporary one', async () => {
    mkdirSync(join(directory, 'some-mine', 'n1', 'lock'), { recursive: true });
    mkdirSync(join(directory, 'some-node01', 'lock'), { recursive: true });
    abandon('some-saved', 'some-killed');
    await removeAbandoned('some-');
    assert.deepEqual(readdirSync(directory).sort(), ['some-mine', 'some-node01', 'some-saved']);
  });

  it('removes those of killed processes, and keeps those in use and unrelated ones', async () => {
    abandon('some-killed');
    mkdirSync(join(directory, 'some-killed', 'n1', 'lock'), { recursive: true });
    mkdirSync(join(directory, 'some-folder'));
    mkdirSync(join(directory, 'other', 'lock'), { recursive: true });
    const used = await temporaryDirectory('some-');
    const names = () => readdirSync(directory).filter((name) => !used.path.endsWith(name));
    // It tidies up beside its work: whoever does so at the same time leaves to it what it has taken.
    while (names().length > 2) await removeAbandoned('some-');
    assert.deepEqual(names().sort(), ['other', 'some-folder']);
    assert.equal(readdirSync(directory).length, 3);
    await used.remove();
    assert.deepEqual(readdirSync(directory).sort(), ['other', 'some-folder']);
  });

  it('removes those of killed processes on Windows, which has no user IDs', async () => {
    const { getuid } = process;
    Object.assign(process, { getuid: undefined });
    try {
      abandon('some-killed');
      await removeAbandoned('some-');
      assert.deepEqual(readdirSync(directory), []);
    } finally {
      Object.assign(process, { getuid });
    }
  });

  it('names a missing TMPDIR and the remedy', async () => {
    process.env.TMPDIR = join(directory, 'missing');
    await assert.rejects(temporaryDirectory('some-'), /cannot create a temporary directory in .*missing: no such file/);
  });
});
