import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** What a release offers to programs, as lines such as `flag store --ttl VALUE`. */
export class Offer {
  readonly lines = new Set<string>();
  readonly #unobserved: string[] = [];

  add(line: string): void {
    this.lines.add(line);
  }

  /** This run cannot tell about lines that begin so, as for the fields of the items in an empty list. */
  cannotObserve(prefix: string): void {
    this.#unobserved.push(prefix);
  }

  lacks(line: string): boolean {
    if (this.lines.has(line)) return false;
    return !this.#unobserved.some((prefix) => line.startsWith(prefix));
  }

  /** Adds every field of a JSON document, as `PATH.items[].id`. */
  addFields(path: string, value: unknown): void {
    if (value === null) {
      for (const next of ['.', '[]']) this.cannotObserve(path + next);
    } else if (Array.isArray(value)) {
      if (value.length === 0) this.cannotObserve(`${path}[]`);
      for (const item of value) this.addFields(`${path}[]`, item);
    } else if (typeof value === 'object') {
      for (const [name, field] of Object.entries(value)) {
        this.add(`${path}.${name}`);
        this.addFields(`${path}.${name}`, field);
      }
    }
  }
}

/** Loads a compiled module of a built clone, whose types may differ from those of this one. */
export function importFrom<Module>(clone: string, name: string, file: string): Promise<Module> {
  return import(pathToFileURL(resolve(clone, 'packages', name, 'dist', file)).href);
}
