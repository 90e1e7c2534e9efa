// Finds the files that a module can read, for `npm run test:changed` and for the release check. Besides its imports, those are
// the programs, fixtures and pages that its code names: in full, by their folder, or by a template. It errs towards too many.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const outsideProduct = [
  /^(\.ci|\.github|bench|docs|e2e|examples|integrations|test-kit|packages\/simulation)\/(?!package\.json$)/,
  /^packages\/.*\/test\//,
  /^(biome\.json|knip\.json|tsconfig\.test\.json|scripts\/(test|reporter|file-graph)[^/]*)$/,
  /\.md$/,
];

/**
 * A file belongs to the product unless it is known not to.
 * @type {(path: string) => boolean}
 */
export const isProduct = (path) => !outsideProduct.some((pattern) => pattern.test(path));
export const isModule = (path) => /\.[cm]?[jt]s$/.test(path);
const isPackageSource = (path) => /^packages\/(?!.*\/test\/).*\/src(\/|$)/.test(path);

/** @type {(directory: string, ...words: readonly string[]) => string} */
export const git = (directory, ...words) =>
  execFileSync('git', words, { cwd: directory, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity });

/** The words of a source file that may be paths: those with a slash, and whole strings. `*` replaces a placeholder. */
function pathsIn(code) {
  // A placeholder may itself contain a path, so the code is searched both with and without them.
  const text = `${code}\n${code
    .replace(/\$\{[^{}]*\}/g, '\0')
    .replaceAll('*', ' ')
    .replaceAll('\0', '*')}`;
  const words = text.match(/(?<![\w@.*-])[\w@.*-]*\/[\w@.*/-]*|(?<=['"`])[\w.*-]+(?=['"`])/g) ?? [];
  // A template such as `${name}.ts` or `n${index}` says nothing about a place.
  return [...new Set(words)].filter((path) => /\w/.test(path) && !/^(\*[^/]*|[^/.]*\*[^/.]*)$/.test(path));
}

export class FileGraph {
  #root;
  #files;
  /** The source folder of each package of the workspace, by its name. */
  #packages = new Map();
  /** The files at each path, in each folder, and for each template that was looked up. */
  #filesAt = new Map();
  #named = new Map();

  /**
   * @param {string} root
   * @param {Iterable<string>} files relative to the root. They may include deleted ones.
   */
  constructor(root, files) {
    this.#root = root;
    this.#files = new Set(files);
    for (const file of this.#files) {
      const folder = posix.dirname(file);
      if (/^packages\/.*\/package\.json$/.test(file))
        this.#packages.set(JSON.parse(this.#read(file) || '{}').name, `${folder}/src`);
      for (let path = file; path !== '.'; path = posix.dirname(path)) {
        // A folder such as `packages/client` stands for the product, and not for its tests.
        const isOfProduct = path !== file && /^packages(\/|$)(?!simulation|.*\btest\b)/.test(path);
        if (isOfProduct && !isProduct(file)) continue;
        (this.#filesAt.get(path) ?? this.#filesAt.set(path, []).get(path)).push(file);
      }
    }
  }

  /**
   * The files that have this path, are in this folder, or match this template.
   * @param {string} given
   * @returns {readonly string[]}
   */
  filesAt(given) {
    const path = given.replace(/\/$/, '');
    if (path.includes('*') && !this.#filesAt.has(path)) {
      const source = path.replace(/[^\w*/]/g, '\\$&').replace(/\*+/g, '.*');
      const pattern = new RegExp(`^${source}(/|$)`);
      const isWanted = /^packages\/(?!simulation|.*\btest\b|.*\.md$)/.test(path) ? isProduct : () => true;
      this.#filesAt.set(
        path,
        [...this.#files].filter((file) => pattern.test(file) && isWanted(file)),
      );
    }
    return this.#filesAt.get(path) ?? [];
  }

  /**
   * The files at these paths, and all that they can read.
   * @param {readonly string[]} starts
   * @returns {Set<string>}
   */
  reachedFrom(starts) {
    const paths = new Set(starts);
    // The loop also visits the paths that it adds.
    for (const path of paths) for (const named of this.#namedBy(path)) paths.add(named);
    return new Set([...paths].flatMap((path) => this.filesAt(path)));
  }

  /** Follows a module that is named in full, and a package. Other folders and templates stand for data, and for other languages. */
  #namedBy(path) {
    if (!this.#files.has(path)) return isPackageSource(path) ? this.filesAt(path) : [];
    if (!isModule(path)) return [];
    if (!this.#named.has(path)) this.#named.set(path, this.#namesIn(path));
    return this.#named.get(path);
  }

  #namesIn(file) {
    const code = this.#read(file).replace(/^\s*(\/\/|\/?\*).*/gm, '');
    const imported = code.matchAll(/(?:from|import|import\(|require\(|resolve\() ?['"]((?:@[\w-]+\/)?[\w-]+)/g);
    const packages = [...imported].flatMap(([, name]) =>
      name === 'holdfast' ? 'packages' : (this.#packages.get(name) ?? []),
    );
    const paths = pathsIn(code)
      // The product's other strings are words, and in its packages also messages that point to the manual.
      .filter((path) => !isProduct(file) || (isPackageSource(file) ? /^\.\.?\//.test(path) : path.includes('/')))
      .flatMap((path) => [posix.join(posix.dirname(file), path), path.replace(/^(\*?\/)+/, ''), path])
      .map((path) => path.replace(/\/dist(\/.*)?$/, '/src'));
    return [...new Set([...packages, ...paths])].filter((path) => this.filesAt(path).length > 0);
  }

  #read(file) {
    const path = posix.join(this.#root, file);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }
}
