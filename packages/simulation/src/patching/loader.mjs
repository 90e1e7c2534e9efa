// Module hooks that patch files while they are imported. The TypeScript loader then compiles the result.

/** @type {readonly { file: string, find: string, replace: string }[]} */
const patches = JSON.parse(process.env.HOLDFAST_SOURCE_PATCHES);
const root = new URL('../../../../', import.meta.url);

/** @type {import('node:module').LoadHook} */
export async function load(url, context, nextLoad) {
  let loaded = await nextLoad(url, context);
  for (const { file, find, replace } of patches) {
    if (new URL(file, root).href !== url) continue;
    const parts = String(loaded.source).split(find);
    if (parts.length !== 2) {
      throw new Error(`${file} holds ${JSON.stringify(find)} ${parts.length - 1} times, not once`);
    }
    loaded = { ...loaded, source: parts.join(replace) };
  }
  return loaded;
}
