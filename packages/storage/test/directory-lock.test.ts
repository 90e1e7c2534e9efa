import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { isHeldElsewhere } from '../src/engine/level-failures.ts';
import { acquireLock, StorageError } from '../src/index.ts';

const main = fileURLToPath(new URL('lock-holder-main.ts', import.meta.url));
/** As in another container: its process ids are its own. */
const otherNamespace = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child'];
const isRefused = { name: 'StorageError', code: 'DIRECTORY_LOCKED' };

describe('directory lock', () => {
  const directory = useTemporaryDirectory('test', async () => {
    for (const child of children) await killed(child);
  });
  let children: ChildProcess[];
  beforeEach(() => {
    children = [];
  });

  /** Starts another process that tries to take the lock, and reports its result. */
  async function startContender(...prefix: string[]): Promise<{ child: ChildProcess; result: string }> {
    const [command = '', ...args] = [...prefix, process.execPath, ...process.execArgv, main, directory];
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    children.push(child);
    const [result] = await once(child.stdout, 'data');
    return { child, result: String(result).trim() };
  }

  it('keeps other processes out, and says who has it, where and since when', async () => {
    const lock = await acquireLock(directory);
    const { result } = await startContender();
    const holder = `process ${process.pid} on host ${hostname()} since 20\\d\\d-\\d\\d-\\d\\dT[\\d:.]+Z`;
    assert.match(
      result,
      new RegExp(`^directory ${directory} is in use by ${holder}; stop that process, or use another directory`),
    );
    await lock.release();
    assert.equal((await startContender()).result, 'held');
    await assert.rejects(acquireLock(directory), isRefused);
  });

  it('is free again as soon as its holder was killed', async () => {
    const { child } = await startContender();
    await assert.rejects(acquireLock(directory), isRefused);
    await killed(child);
    await (await acquireLock(directory)).release();
  });

  it('keeps out processes of another container, which see other process ids', async function () {
    if (spawnSync(otherNamespace[0] ?? '', [...otherNamespace.slice(1), 'true']).status !== 0) {
      skip(this, 'requires permission to create Linux namespaces');
    }
    const lock = await acquireLock(directory);
    assert.match((await startContender(...otherNamespace)).result, /is in use by/);
    await lock.release();
    const { child, result } = await startContender(...otherNamespace);
    assert.equal(result, 'held');
    await assert.rejects(acquireLock(directory), isRefused);
    await killed(child);
    // What was killed is its parent: it goes with that, a moment later.
    for (let tries = 0; ; tries += 1) {
      const lock = await acquireLock(directory).catch((error: unknown) => {
        if (tries === 100) throw error;
      });
      if (lock !== undefined) return lock.release();
      await setTimeout(50);
    }
  });

  it('refuses its own process too, under every name, and stays locked for others', async () => {
    const other = `${directory}.link`;
    await symlink(directory, other);
    try {
      const lock = await acquireLock(directory);
      for (const name of [directory, other]) await assert.rejects(acquireLock(name), isRefused);
      // A failed attempt closes a lock file, which must not release the lock.
      assert.match((await startContender()).result, /is in use by/);
      await assert.rejects(acquireLock(directory), isRefused);
      await lock.release();
      await (await acquireLock(other)).release();
    } finally {
      await rm(other);
    }
  });

  it('refuses other threads of its process, and stays locked for others', async () => {
    const lock = await acquireLock(directory);
    const worker = new Worker(main, { argv: [directory], stdout: true });
    const [result] = await once(worker.stdout, 'data');
    await worker.terminate();
    assert.match(String(result), new RegExp(`in use by process ${process.pid} `));
    assert.match((await startContender()).result, /is in use by/);
    await lock.release();
  });

  it('goes to exactly one of many concurrent callers', async () => {
    const attempts = await Promise.allSettled([1, 2, 3].map(() => acquireLock(directory)));
    const others = await Promise.all([startContender(), startContender()]);
    const locks = attempts.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    assert.equal(locks.length, 1);
    assert.deepEqual(others.filter(({ result }) => result === 'held').length, 0);
    for (const lock of locks) await lock.release();
    const results = (await Promise.all([startContender(), startContender(), startContender()])).map(
      ({ result }) => result,
    );
    assert.equal(results.filter((result) => result === 'held').length, 1, results.join('\n'));
  });

  it('is taken whatever its files hold', async () => {
    await (await acquireLock(directory)).release();
    for (const name of ['in-process', 'between-processes']) {
      const path = join(directory, 'lock', name);
      for (const change of ['', 'MANIFEST-000999\n', 'x'.repeat(100)]) {
        await writeFile(join(path, 'CURRENT'), change);
        await (await acquireLock(directory)).release();
      }
      for (const name of await readdir(path)) if (name !== 'LOCK') await writeFile(join(path, name), 'nonsense');
      await (await acquireLock(directory)).release();
    }
  });

  it('does not mistake an earlier holder or a partial record for the current holder', async () => {
    const lock = await acquireLock(directory);
    const file = join(directory, 'lock', 'holder');
    const text = await readFile(file, 'utf8');
    for (const change of ['', text.slice(0, 20), '[]', 'null', '{"host":1}']) {
      await writeFile(file, change);
      await assert.rejects(acquireLock(directory), { ...isRefused, message: /is in use by another process;/ });
    }
    await lock.release();
    await assert.rejects(readFile(file), { code: 'ENOENT' });
  });

  it('detects that its files were removed, and leaves those of the next holder alone', async () => {
    const path = join(directory, 'lock');
    const lock = await acquireLock(directory);
    await lock.check();
    await rm(path, { recursive: true });
    const isLost = (how: string) => ({
      code: 'DIRECTORY_UNUSABLE',
      message: new RegExp(`/lock: the lock was ${how} while`),
    });
    await assert.rejects(lock.check(), isLost('removed'));
    const { child, result } = await startContender();
    assert.equal(result, 'held');
    await assert.rejects(lock.check(), isLost('replaced'));
    await lock.release();
    assert.match(await readFile(join(path, 'holder'), 'utf8'), new RegExp(`"pid":${child.pid}.*do not remove`));
  });

  it('leaves nothing behind when it is removed, and lets in the next', async () => {
    await writeFile(join(directory, 'kept'), '');
    await (await acquireLock(directory)).remove();
    assert.deepEqual(await readdir(directory), ['kept']);
    const next = await acquireLock(directory);
    await assert.rejects(acquireLock(directory), isRefused);
    await next.remove();
    assert.deepEqual(await readdir(directory), ['kept']);
  });

  it('does not remove files that now belong to another holder', async () => {
    const lock = await acquireLock(directory);
    await rm(join(directory, 'lock'), { recursive: true });
    const { result } = await startContender();
    assert.equal(result, 'held');
    await lock.remove();
    assert.deepEqual(await readdir(directory), ['lock']);
    await assert.rejects(acquireLock(directory), isRefused);
  });

  it('is refused where it cannot be made', async () => {
    await writeFile(join(directory, 'lock'), '');
    await assert.rejects(acquireLock(directory), (error: StorageError) => {
      assert.ok(error instanceof StorageError);
      assert.equal(error.code, 'DIRECTORY_UNUSABLE');
      assert.match(
        error.message,
        /cannot create the lock directory \(ENOTDIR.*\); check that the directory is writable/,
      );
      return true;
    });
    await rm(join(directory, 'lock'));
    await mkdir(join(directory, 'lock', 'in-process', 'LOCK'), { recursive: true });
    await assert.rejects(acquireLock(directory), {
      code: 'DIRECTORY_UNUSABLE',
      message: /cannot acquire the lock \(/,
    });
  });

  it('cannot use fs-native-extensions, which has no binary for Alpine or 32-bit ARM', async () => {
    const binaries = new URL('../node_modules/fs-native-extensions/prebuilds/', import.meta.url);
    const platforms = (await readdir(binaries)).filter((name) => name.startsWith('linux'));
    assert.deepEqual(platforms, ['linux-arm64', 'linux-x64']);
    // Alpine's C library, musl, lacks this function, and so refuses to load the binary.
    assert.ok((await readFile(new URL('linux-x64/fs-native-extensions.node', binaries))).includes('fcntl64'));
  });

  it('counts as held only if the system reports a lock conflict', () => {
    const refused = (words: string, code = 'LEVEL_LOCKED') =>
      isHeldElsewhere(Object.assign(new Error(`IO error: lock /permission denied/LOCK: ${words}`), { code }));
    for (const words of ['Resource temporarily unavailable', 'Permission denied', 'already held by process']) {
      assert.equal(refused(words), true, words);
      assert.equal(refused(words, 'LEVEL_IO_ERROR'), false, words);
    }
    for (const words of ['Input/output error', 'Stale file handle', 'Bad file descriptor', 'No locks available']) {
      assert.equal(refused(words), false, words);
    }
  });
});

async function killed(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, 'exit');
  child.kill('SIGKILL');
  await gone;
}
