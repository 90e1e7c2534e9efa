/** Hashes and sets that are stored as one MessagePack value. */
import type { HashEntry, HashValue, ScanPage, SetValue } from './collections.ts';
import { fieldNameOf, fieldOf } from './ids.ts';
import { encodeSum } from './numbers.ts';
import { decodeText, encodeText } from './text-value.ts';
import type { Hash, Members } from './value.ts';

/** Called after each change, with the bytes that it added and those that it replaced or removed. */
type OnChange = (sizeBytes: number, freedBytes: number) => void;

abstract class Inline<Stored extends Hash | Members, Item> {
  protected readonly stored: Stored;
  readonly #onChange: OnChange;
  #names: string[] | undefined;

  constructor(stored: Stored, onChange: OnChange) {
    this.stored = stored;
    this.#onChange = onChange;
  }

  get size(): number {
    return this.stored.size;
  }

  has(name: Buffer): boolean {
    return this.stored.has(this.nameOf(name));
  }

  delete(name: Buffer): boolean {
    const { stored } = this;
    const storedName = this.nameOf(name);
    const valueBytes = stored instanceof Map ? (stored.get(storedName)?.length ?? 0) : 0;
    const existed = stored.delete(storedName);
    if (existed) this.changed(0, name.length + valueBytes);
    return existed;
  }

  at(rank: number): Item {
    this.#names ??= [...this.stored.keys()];
    const name = this.#names[rank];
    if (name === undefined) throw new RangeError(`no member has rank ${rank}`);
    return this.itemOf(name);
  }

  *range(from: number, to: number, isReverse = false): Generator<Item> {
    const [low, high] = [Math.max(0, from), Math.min(to, this.size)];
    for (let i = 0; i < high - low; i++) yield this.at(isReverse ? high - 1 - i : low + i);
  }

  all(): Item[] {
    return Array.from(this.stored.keys(), (name) => this.itemOf(name));
  }

  scan(): ScanPage<Item> {
    return { cursor: 0, items: this.all() };
  }

  protected changed(sizeBytes: number, freedBytes = 0): void {
    this.#names = undefined;
    this.#onChange(sizeBytes, freedBytes);
  }

  protected abstract nameOf(bytes: Buffer): string;
  protected abstract itemOf(name: string): Item;
}

export class InlineHash extends Inline<Hash, HashEntry> implements HashValue {
  get(field: Buffer): Buffer | undefined {
    const value = this.stored.get(this.nameOf(field));
    return value && decodeText(value);
  }

  set(field: Buffer, value: Buffer): boolean {
    return this.setEncoded(field, encodeText(value));
  }

  setSum(field: Buffer, sum: Buffer): Buffer {
    const value = encodeSum(sum, this.stored.get(this.nameOf(field)));
    this.setEncoded(field, value);
    return decodeText(value);
  }

  setEncoded(field: Buffer, value: Uint8Array): boolean {
    const name = this.nameOf(field);
    const before = this.stored.get(name);
    this.stored.set(name, value);
    this.changed(field.length + value.length, before === undefined ? 0 : field.length + before.length);
    return before === undefined;
  }

  protected nameOf(field: Buffer): string {
    return fieldNameOf(field, (name) => this.stored.has(name));
  }

  protected itemOf(name: string): HashEntry {
    return { field: fieldOf(name), value: decodeText(this.stored.get(name) as Uint8Array) };
  }
}

export class InlineSet extends Inline<Members, Buffer> implements SetValue {
  add(member: Buffer): boolean {
    const { size } = this;
    const isNew = this.stored.add(this.nameOf(member)).size > size;
    if (isNew) this.changed(member.length);
    return isNew;
  }

  protected nameOf(member: Buffer): string {
    return member.toString('latin1');
  }

  protected itemOf(name: string): Buffer {
    return Buffer.from(name, 'latin1');
  }
}
