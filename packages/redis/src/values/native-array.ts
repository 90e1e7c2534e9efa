import { scanValue } from '@holdfast/protocol';

const unlimited = { depthMax: Number.POSITIVE_INFINITY, itemsMax: Number.POSITIVE_INFINITY, anyValue: true };

interface Source {
  readonly data: Uint8Array;
  /** The member that each item of `data` appears as. */
  readonly names: readonly string[];
}

/**
 * The set that Redis commands see in an array whose items are not all text. Until a member is added, the remaining items
 * keep their bytes. As text they could be larger, and a full quota would then refuse a removal.
 */
export class NativeArray extends Set<string> {
  #source: Source | undefined;

  constructor(members: Iterable<string>, source: Source) {
    super();
    for (const member of members) super.add(member);
    this.#source = source;
  }

  override add(member: string): this {
    if (!this.has(member)) this.#source = undefined;
    return super.add(member);
  }

  /** The array without the removed members. Undefined once a member has been added. */
  remainder(): Uint8Array | undefined {
    if (this.#source === undefined) return undefined;
    const { data, names } = this.#source;
    const items: Uint8Array[] = [];
    let at = data[0] === 0xdd ? 5 : data[0] === 0xdc ? 3 : 1;
    for (const name of names) {
      const end = scanValue(data, at, unlimited);
      if (typeof end === 'string') return undefined;
      if (this.has(name)) items.push(data.subarray(at, end));
      at = end;
    }
    return Buffer.concat([Uint8Array.from(arrayHead(items.length)), ...items]);
  }
}

function arrayHead(items: number): readonly number[] {
  if (items <= 0x0f) return [0x90 | items];
  if (items <= 0xffff) return [0xdc, items >>> 8, items & 0xff];
  return [0xdd, items >>> 24, (items >>> 16) & 0xff, (items >>> 8) & 0xff, items & 0xff];
}
