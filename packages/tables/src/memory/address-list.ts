import { invariant } from '@holdfast/base';
import type { Address } from './heap.ts';

const ADDRESSES_MIN = 32;
const nothing = new Uint32Array(0);

/** A growable list of heap addresses, in a typed array that the garbage collector does not scan. */
export class AddressList {
  #addresses = nothing;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** @returns the position of the new element */
  push(address: Address): number {
    if (this.#length === this.#addresses.length) {
      const larger = new Uint32Array(Math.max(ADDRESSES_MIN, 2 * this.#length));
      larger.set(this.#addresses);
      this.#addresses = larger;
    }
    this.#addresses[this.#length] = address;
    return this.#length++;
  }

  pop(): Address {
    this.#length -= 1;
    return this.#addresses[this.#length] as number;
  }

  at(position: number): Address {
    return this.#addresses[position] as number;
  }

  set(position: number, address: Address): void {
    invariant(position < this.#length, 'a position lies within its list');
    this.#addresses[position] = address;
  }

  copy(): Uint32Array {
    return this.#addresses.slice(0, this.#length);
  }

  dropFirst(count: number): void {
    if (count === 0) return;
    this.#addresses.copyWithin(0, count, this.#length);
    this.#length -= count;
  }
}
