/** Hashes what a step can read: the whole product, and the other files that its code names. */
import { createHash } from 'node:crypto';
import { FileGraph, git, isProduct } from '../../../scripts/file-graph.mjs';
import type { KeyedStep, Step } from './step.ts';

/** The committed files of a clone whose working tree has no changes. */
export class Tree {
  /** Git's mode and hash of each file. */
  readonly #contents = new Map<string, string>();
  readonly #product: readonly string[];
  readonly #graph: FileGraph;

  constructor(root: string) {
    for (const entry of git(root, 'ls-tree', '-rz', 'HEAD').split('\0').filter(Boolean)) {
      const [content = '', path = ''] = entry.split('\t');
      this.#contents.set(path, content);
    }
    this.#product = [...this.#contents.keys()].filter(isProduct);
    this.#graph = new FileGraph(root, this.#contents.keys());
  }

  /** @param harness files that start every step, and therefore name much that a single step never loads */
  keyed(step: Step, harness: readonly string[] = [], nodeVersion = process.versions.node): KeyedStep {
    const inputs = new Set([...this.#product, ...harness, ...this.#reachedFrom(step)]);
    const files = [...this.#contents].filter(([path]) => inputs.has(path));
    const tested = [step.name, step.command, step.settings, Number.parseInt(nodeVersion, 10), files];
    return { ...step, inputs, key: createHash('sha256').update(JSON.stringify(tested)).digest('hex').slice(0, 32) };
  }

  #reachedFrom({ name, reads }: Step): Iterable<string> {
    if (reads.includes('.')) return this.#contents.keys();
    const absent = reads.find((path) => this.#graph.filesAt(path).length === 0);
    if (absent !== undefined) throw new Error(`the step "${name}" reads ${absent}, which is not committed`);
    return this.#graph.reachedFrom(reads);
  }
}
