import { existsSync } from 'node:fs';

/** The folder of `@holdfast/NAME`, relative to the root of this clone. */
export function packageFolder(name: string): string {
  const adapter = `packages/adapters/${name}`;
  return existsSync(new URL(`../../${adapter}`, import.meta.url)) ? adapter : `packages/${name}`;
}
