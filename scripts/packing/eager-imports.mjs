// A package manager replaces or deletes the files of a running process, which then cannot load another part of its bundle.
import { readFile } from 'node:fs/promises';

/** The table chooses the command, before anything else happens. */
const commandTable = /cli[\\/]src[\\/]command-table\.ts$/;

/** For esbuild: makes each `import('…')` of our sources static, so that a command loads all of its code when it starts. */
export const eagerImports = {
  name: 'eager-imports',
  setup(build) {
    // Koffi is not imported, but opened by the first call of this function.
    build.onLoad({ filter: /node[\\/]src[\\/]libc\.ts$/ }, async ({ path }) => ({
      contents: `${await readFile(path, 'utf8')}\nlibc();`,
      loader: 'ts',
    }));
    build.onLoad({ filter: /packages[\\/](adapters[\\/])?[\w-]+[\\/]src[\\/].*\.ts$/ }, async ({ path }) => {
      if (commandTable.test(path)) return undefined;
      const imports = [];
      const text = (await readFile(path, 'utf8')).replaceAll(/\bimport\(('[^']+')\)/g, (_, specifier) => {
        const name = `eagerImport${imports.length}`;
        imports.push(`import * as ${name} from ${specifier};`);
        return `Promise.resolve(${name})`;
      });
      return imports.length === 0 ? undefined : { contents: [text, ...imports].join('\n'), loader: 'ts' };
    });
    build.onEnd(({ metafile }) => ({
      errors: Object.entries(metafile?.inputs ?? {})
        .filter(([file]) => !commandTable.test(file))
        .flatMap(([file, { imports }]) =>
          imports
            .filter(({ kind, external }) => kind === 'dynamic-import' && !external)
            .map(({ path }) => ({ text: `${file} would load ${path} after the start: import it statically` })),
        ),
    }));
  },
};
