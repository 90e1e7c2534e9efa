/**
 * Finds the files that a step can read, and hashes them. Every step reads the product, and a file belongs to the product
 * unless it is known not to. Any other file is an input if the step's code names it, its folder or a template that
 * matches it. That covers imports, programs, fixtures and pages alike, and errs towards too many inputs.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import type { KeyedStep, Step } from './step.ts';

const outsideProduct = [
  /^(\.ci|\.github|bench|docs|e2e|examples|integrations|test-kit|packages\/simulation)\/(?!package\.json$)/,
  /^packages\/.*\/test\//,
  /^(biome\.json|knip\.json|tsconfig\.test\.json|scripts\/(test|reporter)[^/]*)$/,
  /\.md$/,
];

const isProduct = (path: string): boolean => !outsideProduct.some((pattern) => pattern.test(path));

export function git(directory: string, ...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: directory, encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 28 });
}

/** The words of a source file that may be paths: those with a slash, and whole strings. `*` replaces a placeholder. */
function pathsIn(source: string): string[] {
  const code = source.replace(/^\s*(\/\/|\/?\*).*/gm, '');
  // A placeholder may itself contain a path, so the code is searched both with and without them.
  const text = `${code}\n${code
    .replace(/\$\{[^{}]*\}/g, '\0')
    .replaceAll('*', ' ')
    .replaceAll('\0', '*')}`;
  const words = text.match(/(?<![\w@.*-])[\w@.*-]*\/[\w@.*/-]*|(?<=['"`])[\w.*-]+(?=['"`])/g) ?? [];
  const paths = words.map((word) => word.replace(/^@holdfast\/([\w-]+).*/, 'packages/$1/src'));
  // A template such as `${name}.ts` or `n${index}` says nothing about a place.
  return [...new Set(paths)].filter((path) => /\w/.test(path) && !/^(\*[^/]*|[^/.]*\*[^/.]*)$/.test(path));
}

/** The committed files of a clone whose working tree has no changes. */
export class Tree {
  readonly #root: string;
  /** Git's mode and hash of each file. */
  readonly #contents = new Map<string, string>();
  readonly #product: readonly string[];
  readonly #others: readonly string[];
  /** The files outside the product, by their own paths, their folders, and the templates that were looked up. */
  readonly #filesAt = new Map<string, string[]>();
  readonly #named = new Map<string, readonly string[]>();

  constructor(root: string) {
    this.#root = root;
    for (const entry of git(root, 'ls-tree', '-rz', 'HEAD').split('\0').filter(Boolean)) {
      const [content = '', path = ''] = entry.split('\t');
      this.#contents.set(path, content);
    }
    this.#product = [...this.#contents.keys()].filter(isProduct);
    this.#others = [...this.#contents.keys()].filter((path) => !isProduct(path));
    for (const file of this.#others) {
      for (let path = file; path !== '.'; path = posix.dirname(path))
        (this.#filesAt.get(path) ?? this.#filesAt.set(path, []).get(path))?.push(file);
    }
  }

  /** @param harness files that start every step, and therefore name much that a single step never loads */
  keyed(step: Step, harness: readonly string[] = [], nodeVersion = process.versions.node): KeyedStep {
    const inputs = new Set([...this.#product, ...harness, ...this.#reachedFrom(step)]);
    const files = [...this.#contents].filter(([path]) => inputs.has(path));
    const tested = [step.name, step.command, step.settings, Number.parseInt(nodeVersion, 10), files];
    return { ...step, inputs, key: createHash('sha256').update(JSON.stringify(tested)).digest('hex').slice(0, 32) };
  }

  #reachedFrom({ name, reads }: Step): Iterable<string> {
    if (reads.includes('.')) return this.#others;
    const absent = reads.find((path) => !this.#contents.has(path) && this.#matching(path).length === 0);
    if (absent !== undefined) throw new Error(`the step "${name}" reads ${absent}, which is not committed`);
    const paths = new Set(reads);
    // The loop also visits the paths that it adds.
    for (const path of paths) for (const named of this.#namedBy(path)) paths.add(named);
    return [...paths].flatMap((path) => this.#matching(path));
  }

  /** Only a module that is named in full is followed. Folders and templates stand for data, and for other languages. */
  #namedBy(file: string): readonly string[] {
    if (!/\.[cm]?[jt]s$/.test(file) || !this.#contents.has(file) || isProduct(file)) return [];
    const named =
      this.#named.get(file) ??
      pathsIn(readFileSync(posix.join(this.#root, file), 'utf8')).flatMap((path) => [
        posix.join(posix.dirname(file), path),
        path.replace(/^(\*?\/)+/, ''),
        path,
      ]);
    this.#named.set(file, named);
    return named;
  }

  /** The files outside the product that have this path, or are in this folder. */
  #matching(path: string): readonly string[] {
    // A folder such as `packages/client` stands for the product, and not for its tests.
    if (/^packages(\/|$)(?!simulation|.*\btest\b)/.test(path) && !path.endsWith('.md')) return [];
    if (!path.includes('*')) return this.#filesAt.get(path.replace(/\/$/, '')) ?? [];
    const source = path.replace(/\/$/, '').replace(/[^\w*/]/g, '\\$&');
    const pattern = new RegExp(`^${source.replace(/\*+/g, '.*')}(/|$)`);
    const files = this.#filesAt.get(path) ?? this.#others.filter((file) => pattern.test(file));
    this.#filesAt.set(path, files);
    return files;
  }
}
