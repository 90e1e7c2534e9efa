// Makes the package `holdfast` in the `dist` of a clone, unless it is there.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, setUp } from './clone.mjs';

const dist = join(root, 'dist');
const stampFile = join(root, 'node_modules', '.package-stamp');

export async function makeRootPackage() {
  setUp();
  const current = fingerprint();
  // npm asks up to three times for one package.
  const made = existsSync(dist) && existsSync(stampFile) ? readFileSync(stampFile, 'utf8') : '';
  if (made === current) return;
  const { buildPackage } = await import('./package.mjs');
  await buildPackage(root, dist);
  writeFileSync(stampFile, current);
}

/** Changes with every file that the package is made of. */
function fingerprint() {
  const hash = createHash('sha256').update(readFileSync(join(root, 'pnpm-lock.yaml')));
  hash.update(JSON.stringify(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).exports));
  const folders = ['packages', 'packages/adapters'].flatMap((parent) =>
    readdirSync(join(root, parent)).map((name) => join(root, parent, name, 'src')),
  );
  for (const folder of [...folders, join(root, 'scripts')]) {
    for (const name of existsSync(folder) ? readdirSync(folder, { recursive: true }).sort() : []) {
      const { mtimeMs, size } = statSync(join(folder, name));
      hash.update(`${name} ${mtimeMs} ${size}\n`);
    }
  }
  return hash.digest('hex');
}
