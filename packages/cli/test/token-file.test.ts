import assert from 'node:assert/strict';
import { chmodSync, chownSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { FakeIo, type Result } from './fake-io.ts';

describe('token file', () => {
  const directory = useTemporaryDirectory();
  let file: string;
  beforeEach(() => {
    file = join(directory, 'token');
  });

  const touch = async (io = new FakeIo(), line = 'touch s1'): Promise<Result & { readonly token: string }> => {
    io.env.HOLDFAST_TOKEN_FILE = file;
    const result = await io.run(line);
    return { ...result, token: Buffer.from(io.connections[0]?.token?.()[0] ?? []).toString() };
  };

  for (const mode of [0o600, 0o400]) {
    it(`of mode 0${mode.toString(8)} is accepted without a warning`, async () => {
      writeFileSync(file, 'secret\n', { mode });
      const { exitCode, stderr, token } = await touch();
      assert.deepEqual([exitCode, stderr, token], [0, '', 'secret']);
    });
  }

  for (const mode of [0o620, 0o602]) {
    it(`of mode 0${mode.toString(8)} is refused: others could put their own secret there`, async () => {
      writeFileSync(file, 'secret\n');
      chmodSync(file, mode);
      const { exitCode, stderr } = await touch();
      assert.equal(exitCode, 2);
      assert.match(stderr, /the file is writable by other users .*\n {2}hint: run chmod 600 .*install -m 600/);
    });
  }

  describe('permissions, links and encodings', () => {
    for (const mode of [0o440, 0o444, 0o640, 0o644]) {
      it(`a file of mode 0${mode.toString(8)}, as secrets are mounted: accepted, with a warning`, async () => {
        writeFileSync(file, 'secret\n', { mode });
        const { exitCode, stderr, token } = await touch();
        assert.deepEqual([exitCode, token], [0, 'secret']);
        assert.equal(stderr, `warning: ${file} is readable by other users (mode 0${mode.toString(8)})\n`);
        assert.equal((await touch(new FakeIo(), 'touch s1 --json')).stderr, '');
      });
    }

    it('accepts without a warning a group-readable file of root, as Kubernetes mounts it', async function () {
      if (process.getuid?.() !== 0) skip(this, 'requires root');
      writeFileSync(file, 'secret\n', { mode: 0o440 });
      // This test is root: so the file is somebody else's.
      chownSync(file, 1, 0);
      assert.deepEqual([(await touch()).stderr, (await touch()).token], ['', 'secret']);
    });

    it('reads a secret through the symbolic links of Kubernetes', async () => {
      mkdirSync(join(directory, '..2026'));
      writeFileSync(join(directory, '..2026', 'token'), 'secret', { mode: 0o440 });
      symlinkSync('..2026', join(directory, '..data'));
      symlinkSync('..data/token', file);
      assert.equal((await touch()).token, 'secret');
    });

    it('refuses secrets in a Cyrillic code page, because two could decode alike', async () => {
      for (const secret of [
        [0xd1, 0xee, 0xed],
        [0xcc, 0xee, 0xf0],
      ]) {
        writeFileSync(file, Uint8Array.from(secret), { mode: 0o600 });
        const { exitCode, stderr } = await touch();
        assert.equal(exitCode, 2);
        assert.match(stderr, /token is not UTF-8 text\n {2}hint: it may be Windows-1252 or another code page/);
      }
    });

    it('refuses a secret in UTF-16, and names the encoding', async () => {
      writeFileSync(file, '\ufeffsecret\r\n', { encoding: 'utf16le', mode: 0o600 });
      assert.match((await touch()).stderr, /token is UTF-16, not UTF-8 text/);
    });

    for (const [what, text] of [
      ['a byte-order mark', '\ufeffsécret'],
      ['a line end of Windows', 'sécret\r\n'],
      ['spaces and empty lines around it', '\n  sécret \t\n\n'],
    ] as const) {
      it(`a secret with ${what}: the same secret`, async () => {
        writeFileSync(file, text, { mode: 0o600 });
        assert.equal((await touch()).token, 'sécret');
      });
    }

    it('refuses a file with only a line break', async () => {
      writeFileSync(file, '\r\n', { mode: 0o600 });
      assert.match((await touch()).stderr, /is empty\n {2}hint: specify a file that contains a token/);
    });
  });
});
