/** Installs Holdfast outside its clone, in each way, and does there what a new user does first. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Program } from '../program.ts';
import { commonJs, express, jest, typeScript } from './programs.ts';
import { plainEnvironment, run } from './run.ts';
import { type Installed, install, isComplete, pack, ways } from './ways.ts';

/** The `module` and `moduleResolution` of most projects. */
const settings = [
  ['commonjs', 'node10'],
  ['node16', 'node16'],
  ['nodenext', 'nodenext'],
  ['esnext', 'bundler'],
] as const;

export interface Adoption extends Installed {
  readonly way: string;
  /** What did not work, with what was said instead. */
  readonly failures: readonly string[];
}

/** @param sessions that each program stores and reads */
export async function adoption(sessions: number, print: (line: string) => void): Promise<Adoption[]> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-adoption-'));
  try {
    const packed = await pack(directory);
    const adoptions: Adoption[] = [];
    for (const way of ways) {
      print(`${way.name} …`);
      const folder = join(directory, way.name.replace(', ', '-'));
      const installed = await install(way, packed, folder);
      const failures = (await isComplete(folder)) ? [] : ['npm ls finds something missing'];
      adoptions.push({ way: way.name, ...installed, failures: [...failures, ...(await use(folder, sessions))] });
    }
    return adoptions;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** @returns what did not work */
async function use(folder: string, sessions: number): Promise<string[]> {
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
    const failures: string[] = [];
    for (const [module, resolution] of settings) {
      const flags = ['--strict', '--target', 'es2022', '--module', module, '--moduleResolution', resolution];
      const files = resolution === 'node10' ? ['program.ts'] : ['program.ts', 'module.mts'];
      const words = ['npx', 'tsc', ...flags, '--outDir', resolution, ...files];
      const { code, stdout } = await run(words, folder, { isAllowedToFail: true });
      if (code !== 0) failures.push(`TypeScript with ${resolution}: ${stdout}`);
    }
    const compiled = ['node10/program.js', 'nodenext/program.js', 'nodenext/module.mjs'];
    for (const name of [...programs.map(({ name }) => name), ...compiled]) {
      const { stdout, stderr } = await run([process.execPath, name], folder, { isAllowedToFail: true });
      if (stdout !== 'works\n' || stderr !== '') failures.push(`${name}: ${stdout}${stderr}`);
    }
    await writeFile(join(folder, 'program.test.js'), jest(address));
    const tested = await run(['npx', '--yes', 'jest@30.5.2', 'program.test.js'], folder, { isAllowedToFail: true });
    if (tested.code !== 0) failures.push(`Jest: ${tested.stdout}${tested.stderr}`);
    return failures;
  } finally {
    if (node.pid !== undefined && !node.hasEnded) process.kill(-node.pid, 'SIGTERM');
    await node.ended();
  }
}
