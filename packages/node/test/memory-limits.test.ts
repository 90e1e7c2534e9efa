import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { usesGlibc } from '../src/libc.ts';
import { sessionCacheBytes } from '../src/start/resources.ts';
import { systemPlatform } from '../src/system-platform.ts';

const MEBIBYTE = 1_048_576;
const register = new URL('../../../scripts/typescript/register.mjs', import.meta.url).href;

describe('the memory limit of a cgroup', () => {
  const directory = useTemporaryDirectory('test');
  const [limit, noLimit] = [String(512 * MEBIBYTE), '9223372036854771712'];
  const version1 = (path: string, hard: string) => ({
    [`memory${path}/memory.limit_in_bytes`]: hard,
    [`memory${path}/memory.soft_limit_in_bytes`]: noLimit,
  });
  const version2 = (path: string, hard: string) => ({ [`${path}/memory.max`]: hard, [`${path}/memory.high`]: 'max' });
  const unit = '/system.slice/holdfast.service';

  // Compose and Kubernetes set their limit on the container's own cgroup, and systemd on that of the unit.
  for (const [what, cgroup, files, expected = Number(limit)] of [
    ['a container, with cgroup v2', '0::/', version2('', limit)],
    ['a container, with cgroup v1', '5:pids:/kubepods/pod1/a\n4:memory:/kubepods/pod1/a', version1('', limit)],
    ['a systemd unit, with cgroup v2', `0::${unit}`, version2(unit, limit)],
    ['a systemd unit, with cgroup v1', `4:memory:${unit}\n0::${unit}`, version1(unit, limit)],
    ['a unit without a limit', `0::${unit}`, version2(unit, 'max'), totalmem()],
    ['a system without cgroups', '', {}, totalmem()],
  ] as const) {
    it(`is found for ${what}`, async function () {
      if (spawnSync('unshare', ['--mount', 'true']).status !== 0)
        skip(this, 'requires permission to create Linux namespaces');
      const root = join(directory, what);
      for (const [name, text] of Object.entries({ ...files, cgroup })) {
        mkdirSync(dirname(join(root, name)), { recursive: true });
        writeFileSync(join(root, name), `${text}\n`);
      }
      const setUp = 'mount --bind "$0" /sys/fs/cgroup && mount --bind "$0/cgroup" /proc/$$/cgroup && exec "$@"';
      const source = new URL('../src/status/memory-limits.ts', import.meta.url);
      const script = `console.log((await import('${source}')).machineMemoryBytes())`;
      const node = [process.execPath, '--import', register, '--input-type=module', '-e', script];
      const { stdout } = await promisify(execFile)('unshare', ['--mount', 'sh', '-c', setUp, root, ...node]);
      assert.equal(Number(stdout), expected);
    });
  }

  it('gives way to an explicit limit', () => {
    const process = { ...systemPlatform.process, machineMemoryBytes: () => 256 * MEBIBYTE };
    assert.equal(sessionCacheBytes({ ...systemPlatform, process }, { memoryBytesMax: 3_072 * MEBIBYTE }), 2 ** 30);
  });
});

describe('the memory gauge', () => {
  async function run(flags: readonly string[], script: string): Promise<string> {
    const gauge = `import { processMemoryGauge } from '${new URL('../src/status/memory-gauge.ts', import.meta.url)}';`;
    const all = [...flags, '--import', register, '--conditions=@holdfast/source', '--input-type=module'];
    return (await promisify(execFile)(process.execPath, [...all, '-e', gauge + script])).stdout;
  }

  it('reaches the share at which writes are refused before the heap is full', async () => {
    const script = `
      const [gauge, kept] = [processMemoryGauge(2 ** 32), []];
      while (gauge.usedBytes() < 0.85 * 2 ** 32) kept.push(Array.from({ length: 500 }, (_, i) => ({ i })));
      console.log('refusing');`;
    assert.equal(await run(['--max-old-space-size=128', '--max-semi-space-size=16'], script), 'refusing\n');
  });

  for (const [title, limitBytes, buffers, afterMs, isReturned, hasGrown = true] of [
    ['returns free pages to the system periodically, also far below the limit', 2 ** 34, 2_048, 60_000, true],
    ['does not return free pages at every measurement', 2 ** 34, 2_048, 1_000, false],
    ['does not pause a large process to return free pages', 2 ** 34, 9_216, 60_000, false],
    ['returns free pages at once near the limit', 768 * MEBIBYTE, 9_216, 0, true],
    ['does not return free pages again near the limit until the process grows', 768 * MEBIBYTE, 9_216, 0, false, false],
  ] as const) {
    it(title, async function () {
      if (process.platform !== 'linux' || !usesGlibc(readFileSync('/proc/self/maps', 'latin1')))
        skip(this, 'needs glibc');
      // The buffers that stay keep malloc from shrinking its heap.
      const script = `
        let nowMs = 0;
        performance.now = () => nowMs;
        const gauge = processMemoryGauge(${limitBytes});
        nowMs += 60_000;
        gauge.usedBytes();
        globalThis.kept = Array.from({ length: ${buffers} }, () => Buffer.alloc(65_536, 1));
        // Two measurements make this size the baseline, because the garbage collection of the first one resets it.
        if (${!hasGrown}) for (const _ of [1, 2]) gauge.usedBytes();
        for (let index = 0; index < kept.length; index += 16) kept.fill(null, index, index + 15);
        gc();
        const beforeBytes = process.memoryUsage.rss();
        nowMs += ${afterMs};
        gauge.usedBytes();
        console.log(beforeBytes - process.memoryUsage.rss());`;
      const returnedBytes = Number(await run(['--expose-gc', '--no-concurrent-array-buffer-sweeping'], script));
      assert.equal(returnedBytes > 64 * MEBIBYTE, isReturned, `${returnedBytes}`);
    });
  }

  it('counts buffers but no mapped files where the system does not tell them apart', async () => {
    const script = `
      import fs from 'node:fs';
      import { syncBuiltinESMExports } from 'node:module';
      let mappedBytes = 0;
      const { rss } = process.memoryUsage;
      process.memoryUsage.rss = () => rss() + mappedBytes;
      fs.readSync = (_, buffer) => buffer.write('Name: node');
      syncBuiltinESMExports();
      const gauge = processMemoryGauge(2 ** 32);
      const beforeBytes = gauge.usedBytes();
      mappedBytes = 2 ** 30;
      globalThis.kept = Buffer.alloc(2 ** 27, 1);
      console.log(gauge.usedBytes() - beforeBytes);`;
    const grownBytes = Number(await run(['--max-old-space-size=8192'], script));
    assert(grownBytes > 100 * MEBIBYTE && grownBytes < 256 * MEBIBYTE, `${grownBytes}`);
  });
});

describe('the C library', () => {
  for (const [files, isGlibc] of [
    ['/usr/lib/x86_64-linux-gnu/libc.so.6', true],
    ['/usr/lib64/libc-2.28.so (deleted)', true],
    ['/lib/ld-musl-x86_64.so.1 /lib/libgcompat.so.0', false],
    ['/lib/ld-musl-x86_64.so.1 /usr/glibc-compat/lib/libc.so.6', false],
    ['/usr/bin/node', false],
  ] as const) {
    it(`is ${isGlibc ? '' : 'not '}glibc with ${files}`, () => assert.equal(usesGlibc(files), isGlibc));
  }
});
