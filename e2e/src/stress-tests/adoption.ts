/** Installs Holdfast outside its clone, in each way, and does there what a new user does first. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { install, installMethods, isComplete, pack } from '../adoption/install-methods.ts';
import { commonJs, express, jest, typeScript } from '../adoption/programs.ts';
import { plainEnvironment, run } from '../adoption/run.ts';
import { Program } from '../program.ts';
import { isSmoke } from './criteria.ts';
import { mebibytes, print, seconds } from './output.ts';

/** The `module` and `moduleResolution` of most projects. */
const settings = [
  ['commonjs', 'node10'],
  ['node16', 'node16'],
  ['nodenext', 'nodenext'],
  ['esnext', 'bundler'],
] as const;

/** @param sessions that each program stores and reads */
export async function proveAdoption(sessions: number): Promise<void> {
  await using directory = await temporaryDirectory();
  const packed = await pack(directory.path);
  for (const method of isSmoke ? installMethods.slice(0, 1) : installMethods) {
    const folder = join(directory.path, method.name.replace(', ', '-'));
    const { packages, sizeBytes, tookMs, warnings } = await install(method, packed, folder);
    print(
      `${method.name}: ${packages} packages, ${mebibytes(sizeBytes)} with Express, installed in ${seconds(tookMs)}`,
    );
    for (const warning of warnings) print(`  ${warning}`);
    assert.ok(await isComplete(folder), 'npm ls finds something missing');
    await use(folder, sessions);
  }
}

async function use(folder: string, sessions: number): Promise<void> {
  // A group of its own: npx, its shell and the node end together.
  const node = new Program(['npx', 'holdfast', 'start', '--data', './n1', '--listen', '127.0.0.1:0'], {
    cwd: folder,
    env: plainEnvironment(),
    detached: true,
  });
  try {
    const [, address = ''] = await node.printed(/^ready \S+ (\S+) /m);
    const programs = [
      { name: 'program.cjs', text: commonJs(address, sessions) },
      { name: 'shop.mjs', text: express(address) },
    ];
    for (const { name, text } of programs) await writeFile(join(folder, name), text);
    // One is CommonJS once it is compiled, the other an ES module.
    for (const name of ['program.ts', 'module.mts']) await writeFile(join(folder, name), typeScript(address, sessions));
    for (const [module, resolution] of settings) {
      const flags = ['--strict', '--target', 'es2022', '--module', module, '--moduleResolution', resolution];
      const files = resolution === 'node10' ? ['program.ts'] : ['program.ts', 'module.mts'];
      await run(['npx', 'tsc', ...flags, '--outDir', resolution, ...files], folder);
    }
    const compiled = ['node10/program.js', 'nodenext/program.js', 'nodenext/module.mjs'];
    for (const name of [...programs.map(({ name }) => name), ...compiled]) {
      const { stdout, stderr } = await run([process.execPath, name], folder);
      assert.deepEqual({ name, stdout, stderr }, { name, stdout: 'works\n', stderr: '' });
    }
    await writeFile(join(folder, 'program.test.js'), jest(address));
    await run(['npx', '--yes', 'jest@30.5.2', 'program.test.js'], folder);
  } finally {
    if (node.pid !== undefined && !node.hasEnded) process.kill(-node.pid, 'SIGTERM');
    await node.ended();
  }
}
