/** Puts a package, with the edits of any removal, where its application finds it. */
import assert from 'node:assert/strict';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PATH } from '../applications/install.ts';
import { Program } from '../program.ts';
import type { Framework, Origin, Removal, Workspace } from './framework.ts';

const clone = new URL('../../..', import.meta.url);
const generated = /^(node_modules|dist|target|vendor|build|__pycache__|\..*_cache)$/;

export const inClone = (path: string): string => fileURLToPath(new URL(path, clone));

/** The result of a removal, for each file that it changes. */
export async function editedFiles(folder: string, { what, edits }: Removal): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  for (const [file, from, to] of edits) {
    const parts = (files.get(file) ?? (await readFile(join(folder, file), 'utf8'))).split(from);
    assert.equal(parts.length, 2, `${what}: ${file} has ${parts.length - 1} occurrences of: ${from}`);
    files.set(file, parts.join(to));
  }
  return files;
}

/**
 * @param directory is empty
 * @param release the directory of another release, whose package replaces the clone's
 */
export async function prepareWorkspace(
  framework: Framework,
  directory: string,
  origin: Origin,
  { removal, release }: { readonly removal?: Removal | undefined; readonly release?: string } = {},
): Promise<Workspace> {
  const [shared, source] = [join(directory, 'shared'), join(directory, framework.source)];
  await mkdir(shared);
  const folder = release === undefined ? inClone(framework.source) : join(release, framework.source);
  await cp(folder, source, { recursive: true, filter: (path) => !generated.test(basename(path)) });
  for (const [file, code] of removal ? await editedFiles(source, removal) : [])
    await writeFile(join(source, file), code);
  const env = { ...process.env, PATH, SHARED: shared, ...framework.env };
  const workspace: Workspace = {
    shared,
    source,
    origin,
    gitUrl: clone.href.replace(/\/$/, ''),
    run: (command, cwd = shared) => new Program(command, { cwd, env }).succeeded(),
  };
  await framework.prepare(workspace);
  return workspace;
}
