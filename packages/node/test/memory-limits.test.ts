import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { usesGlibc } from '../src/libc.ts';
import { sessionCacheBytes } from '../src/start/resources.ts';
import { cgroupLimitBytes } from '../src/status/memory-limits.ts';
import { systemPlatform } from '../src/system-platform.ts';

const MEBIBYTE = 1_048_576;

describe('the memory limit of a cgroup', () => {
  const directory = useTemporaryDirectory('test');
  const version2 = (mounted = '/') => `30 25 0:26 ${mounted} /cg rw shared:4 - cgroup2 cgroup2 rw,nsdelegate`;
  const version1 = (mounted = '/') => `31 25 0:27 ${mounted} /cg rw - cgroup cgroup rw,cpu,memory`;
  const unlimited = '9223372036854771712';

  const cases: [what: string, cgroup: string, mounts: string, files: Record<string, string>, limit: number][] = [
    ['v2 in a namespace', '0::/', version2(), { 'memory.max': '500', 'memory.high': '100' }, 500],
    ['v2 in a slice', '0::/a.slice/b', version2(), { 'a.slice/memory.max': '500', 'a.slice/b/memory.max': 'max' }, 500],
    ['v2 below a larger limit', '0::/a/b:c', version2(), { 'a/memory.max': '900', 'a/b:c/memory.max': '500' }, 500],
    ['v2 mounted in part', '0::/a\\x2db/c', version2('/a\\134x2db'), { 'c/memory.max': '500' }, 500],
    ['v2 beside a limited one', '0::/a', version2(), { 'a/memory.max': 'max', 'b/memory.max': '5' }, Infinity],
    [
      'v1 with a reservation',
      '4:cpu,memory:/docker/a',
      version1('/docker/a'),
      { 'memory.limit_in_bytes': '4000', 'memory.soft_limit_in_bytes': '256' },
      4_000,
    ],
    [
      'v1 below a task that is not mounted',
      '4:cpu,memory:/ecs/task/a',
      version1('/ecs/task/a'),
      { 'memory.limit_in_bytes': unlimited, 'memory.stat': 'cache 0\nhierarchical_memory_limit 500' },
      500,
    ],
    [
      'v1 beside an empty v2 hierarchy',
      '5:pids:/b\n4:cpu,memory:/a/b\n0::/',
      `${version2().replace('/cg', '/unified')}\n${version1()}`,
      { 'a/memory.limit_in_bytes': '500', 'b/memory.limit_in_bytes': '5' },
      500,
    ],
    ['v1 without a limit', '4:cpu,memory:/', version1(), { 'memory.limit_in_bytes': unlimited }, Infinity],
  ];
  for (const [what, cgroup, mounts, files, limit] of cases) {
    it(`${what}: ${limit}`, () => {
      const root = join(directory, what);
      const inCgroups = Object.entries(files).map(([name, text]) => [`cg/${name}`, text]);
      for (const [name = '', text] of [['proc/self/cgroup', cgroup], ['proc/self/mountinfo', mounts], ...inCgroups]) {
        mkdirSync(dirname(join(root, name)), { recursive: true });
        writeFileSync(join(root, name), `${text}\n`);
      }
      assert.equal(cgroupLimitBytes(root), limit);
    });
  }

  it('is infinite without /proc', () => assert.equal(cgroupLimitBytes(join(directory, 'none')), Infinity));

  it('gives way to an explicit limit', () => {
    const process = { ...systemPlatform.process, machineMemoryBytes: () => 256 * MEBIBYTE };
    assert.equal(sessionCacheBytes({ ...systemPlatform, process }, { memoryBytesMax: 3_072 * MEBIBYTE }), 2 ** 30);
  });
});

describe('the memory gauge', function () {
  this.timeout(60_000);

  async function run(flags: readonly string[], script: string): Promise<string> {
    const register = new URL('../../../scripts/typescript/register.mjs', import.meta.url).href;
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
