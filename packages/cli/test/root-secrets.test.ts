// Tier: short
import assert from 'node:assert/strict';
import { renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatToken } from '@holdfast/protocol';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { RootSecrets } from '../src/start/root-secrets.ts';
import { readRootSecrets } from '../src/token-file.ts';

describe('reloading the token file', () => {
  const directory = useTemporaryDirectory();
  let file: string;
  let secrets: RootSecrets;
  let changes: string[][];
  let problem: string;
  let warnings: string[];
  const write = (path: string, text: string): void => writeFileSync(path, text, { mode: 0o600 });
  const poll = (): Promise<void> =>
    secrets.poll((reload) => {
      problem = 'problem' in reload ? reload.problem : '';
      if ('secrets' in reload) changes.push(reload.secrets.map((one) => new TextDecoder().decode(one)));
    });
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 3; i++) await poll();
  };

  beforeEach(async () => {
    file = join(directory, 'token');
    write(file, 'two\nlines\n');
    changes = [];
    warnings = [];
    secrets = new RootSecrets(file, await readRootSecrets(file, () => {}), (_, message) => warnings.push(message));
  });

  it('follows a rotation, and ignores a half-written file', async () => {
    write(`${file}.next`, 'n');
    await poll();
    write(`${file}.next`, 'new');
    await settle();
    renameSync(`${file}.next`, file);
    await settle();
    assert.deepEqual([changes, warnings], [[['two\nlines', 'new'], ['new']], []]);
  });

  it('notices a new file, and a swapped link', async () => {
    const stopped = new AbortController();
    const current = (): string => secrets.current.map((one) => new TextDecoder().decode(one)).join();
    void secrets.follow(stopped.signal, () => {});
    try {
      write(`${file}.next`, 'new');
      await until('the next secret is read', async () => current() === 'two\nlines,new');
      write(join(directory, 'target'), 'new');
      symlinkSync('target', join(directory, 'link'));
      renameSync(join(directory, 'link'), file);
      await until('the swap is noticed', async () => current() === 'new');
    } finally {
      stopped.abort();
      for (const path of [file, `${file}.next`]) rmSync(path);
    }
  });

  it('keeps the secret and warns once when the file is empty, a client token, or missing', async () => {
    for (const text of ['', formatToken('web', new Uint8Array(32))]) {
      write(file, text);
      await settle();
    }
    rmSync(file);
    await settle();
    assert.deepEqual(changes, []);
    assert.match(warnings.join('\n'), /^.*is empty\n.*contains a client token\n.*cannot read.*$/);
    assert.match(problem, /cannot read/);
    write(file, 'two\nlines\n');
    await settle();
    assert.equal(problem, '');
  });
});
