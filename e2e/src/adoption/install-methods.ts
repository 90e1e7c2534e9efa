/** The ways in which people install a package that is in no registry. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from './run.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
interface InstallMethod {
  readonly name: string;
  /** Installs what is named after it. */
  readonly add: readonly string[];
  /** @param packed the file that `npm pack` made */
  readonly source: (packed: string) => string;
}

export const installMethods: readonly InstallMethod[] = [
  { name: 'npm, file', add: ['npm', 'install'], source: (packed) => packed },
  { name: 'npm, git', add: ['npm', 'install', '--allow-git=root'], source: () => `git+file://${root}` },
  { name: 'pnpm, file', add: ['npx', '--yes', 'pnpm@12.21.0', 'add'], source: (packed) => packed },
  // Its cache knows a package by name and version: it would install an earlier build.
  {
    name: 'yarn, file',
    add: ['npx', '--yes', 'yarn@1.22.22', '--cache-folder', '.yarn-cache', 'add'],
    source: (packed) => `file:${packed}`,
  },
];
/** What a TypeScript application has beside it. */
const tools = ['typescript@5.9.3', '@types/node@20', '@types/express@5', '@types/express-session@1'];

/** @returns the file */
export async function pack(directory: string): Promise<string> {
  // Many users disable scripts in their .npmrc, and the manual's command must build the package all the same.
  const env = { npm_config_ignore_scripts: 'true' };
  await run(['npm', 'pack', '--ignore-scripts=false', '--pack-destination', directory], root, { env });
  const [file] = (await readdir(directory)).filter((name) => name.endsWith('.tgz'));
  if (file === undefined) throw new Error('npm pack made no file');
  return join(directory, file);
}

interface Installed {
  readonly tookMs: number;
  readonly packages: number;
  readonly sizeBytes: number;
  readonly warnings: readonly string[];
}

/** Installs Holdfast and Express in an empty folder, which is what is measured, and then what TypeScript needs. */
export async function install({ add, source }: InstallMethod, packed: string, folder: string): Promise<Installed> {
  await mkdir(folder);
  await writeFile(join(folder, 'package.json'), '{ "name": "adopts-holdfast", "version": "1.0.0", "private": true }\n');
  const startedAtMs = performance.now();
  const { stdout, stderr } = await run([...add, source(packed), 'express@5', 'express-session@1'], folder);
  const tookMs = performance.now() - startedAtMs;
  const warnings = `${stdout}\n${stderr}`.split('\n').filter((line) => /\bwarn/i.test(line));
  const measured = await measure(join(folder, 'node_modules'));
  await run([...add, ...tools], folder);
  return { tookMs, warnings, ...measured };
}

/** Counts files as they are, not the links to them. */
async function measure(modules: string): Promise<{ packages: number; sizeBytes: number }> {
  let packages = 0;
  let sizeBytes = 0;
  for (const entry of await readdir(modules, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    sizeBytes += (await stat(path)).size;
    const isPackage = /node_modules[\\/](@[^\\/]+[\\/])?[^\\/.@][^\\/]*$/.test(entry.parentPath);
    if (isPackage && entry.name === 'package.json') packages += 1;
  }
  return { packages, sizeBytes };
}

/** Whether npm finds everything that the packages ask for; only for folders that it made itself. */
export async function isComplete(folder: string): Promise<boolean> {
  if (!existsSync(join(folder, 'package-lock.json'))) return true;
  const { code } = await run(['npm', 'ls', '--all'], folder, { isAllowedToFail: true });
  return code === 0;
}
