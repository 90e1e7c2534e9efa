import { createHash } from 'node:crypto';

/** Interns values and numbers them from 0, so that states can be compared by their IDs. */
export class Interning<Thing extends { readonly id: number }> {
  readonly #byDigest = new Map<string, Thing>();
  readonly #all: Thing[] = [];

  get size(): number {
    return this.#all.length;
  }

  /** Returns the value with this description, calling `create` if it is new. */
  of(description: unknown, create: (id: number) => Thing): Thing {
    const digest = createHash('md5').update(JSON.stringify(description)).digest('base64');
    const known = this.#byDigest.get(digest);
    if (known !== undefined) return known;
    const thing = create(this.#all.length);
    this.#byDigest.set(digest, thing);
    this.#all.push(thing);
    return thing;
  }

  at(id: number): Thing {
    const thing = this.#all[id];
    if (thing === undefined) throw new RangeError(`nothing has the number ${id}`);
    return thing;
  }
}
