import { invariant } from '@holdfast/base';
import type { Place } from './heap.ts';

const placesMin = 32;
const nothing = new Uint32Array(0);

/** A growable list of heap addresses, in a typed array that the garbage collector does not scan. */
export class PlaceList {
  #places = nothing;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** @returns the position of the new element */
  push(place: Place): number {
    if (this.#length === this.#places.length) {
      const larger = new Uint32Array(Math.max(placesMin, 2 * this.#length));
      larger.set(this.#places);
      this.#places = larger;
    }
    this.#places[this.#length] = place;
    return this.#length++;
  }

  pop(): Place {
    this.#length -= 1;
    return this.#places[this.#length] as number;
  }

  at(position: number): Place {
    return this.#places[position] as number;
  }

  set(position: number, place: Place): void {
    invariant(position < this.#length, 'a position lies within its list');
    this.#places[position] = place;
  }

  copy(): Uint32Array {
    return this.#places.slice(0, this.#length);
  }

  dropFirst(count: number): void {
    if (count === 0) return;
    this.#places.copyWithin(0, count, this.#length);
    this.#length -= count;
  }
}
