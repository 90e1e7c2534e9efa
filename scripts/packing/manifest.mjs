// What package.json says of the files that `package.mjs` makes.

/** @returns {Record<string, string>} the modules that a package exports, by name, with their source files */
export function entriesOf({ exports = {} }) {
  const sources = Object.entries(exports).filter(([, { '@holdfast/source': source }]) => source !== undefined);
  return Object.fromEntries(
    sources.map(([path, { '@holdfast/source': source }]) => [path === '.' ? 'index' : path.slice('./'.length), source]),
  );
}

/**
 * Where each way to load a module finds it.
 * @param {readonly string[]} names of the modules
 * @param {string} directory such as `./dist`
 */
function entryPoints(names, directory) {
  const files = (format, name) => ({
    types: `${directory}/${format}/${name}.d.ts`,
    default: `${directory}/${format}/${name}.js`,
  });
  const further = names.filter((name) => name !== 'index');
  const exports = names.map((name) => [
    name === 'index' ? '.' : `./${name}`,
    { module: `${directory}/module/${name}.js`, import: files('esm', name), default: files('cjs', name) },
  ]);
  return {
    main: files('cjs', 'index').default,
    types: files('cjs', 'index').types,
    exports: { ...Object.fromEntries(exports), './package.json': './package.json' },
    // TypeScript's `node10` does not read `exports`.
    ...(further.length > 0
      ? { typesVersions: { '*': Object.fromEntries(further.map((name) => [name, [files('cjs', name).types]])) } }
      : {}),
  };
}

/** package.json of one of the packages in `packages` when it is installed alone. */
export function publishedManifest(manifest, directory) {
  const { name, version, description, license, type, engines, peerDependencies, peerDependenciesMeta } = manifest;
  const names = Object.keys(entriesOf(manifest));
  return {
    name,
    version,
    description,
    license,
    type,
    engines,
    ...(manifest.bin ? { bin: { holdfast: `${directory}/command/holdfast.js` } } : {}),
    ...(names.length > 0 ? entryPoints(names, directory) : {}),
    files: [directory.slice('./'.length)],
    // npm looks for it here once it has packed.
    scripts: { postpack: manifest.scripts.postpack },
    peerDependencies,
    peerDependenciesMeta,
  };
}
