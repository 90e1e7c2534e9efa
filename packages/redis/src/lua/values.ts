/** Values of scripts. Text has one character for each byte. */

export type LuaValue = undefined | boolean | number | string | Table | LuaFunction;
/** Takes and gives any number of values. */
export type LuaFunction = (...args: LuaValue[]) => readonly LuaValue[];

/** What a script raised, or what is wrong with it. */
export class LuaError extends Error {
  override readonly name = 'LuaError';
  readonly value: LuaValue;
  constructor(value: LuaValue) {
    super(textOf(value) ?? `(error object is a ${kindOf(value)})`);
    this.value = value;
  }
}

/** Lists grow in an array, everything else stands in a map. */
export class Table {
  readonly list: LuaValue[] = [];
  readonly fields = new Map<LuaValue, LuaValue>();
  #isShared = false;

  static of(values: readonly LuaValue[]): Table {
    const table = new Table();
    for (const [i, value] of values.entries()) table.set(i + 1, value);
    return table;
  }

  /** All scripts see it, so none may change it. */
  share(): this {
    this.#isShared = true;
    return this;
  }

  /** @throws {LuaError} for one that is shared */
  forChange(): this {
    if (this.#isShared) throw new LuaError('Attempt to modify a readonly table');
    return this;
  }

  get(key: LuaValue): LuaValue {
    return typeof key === 'number' && key >= 1 && key <= this.list.length ? this.list[key - 1] : this.fields.get(key);
  }

  set(key: LuaValue, value: LuaValue): void {
    if (key === undefined || Number.isNaN(key)) throw new LuaError('table index is nil');
    if (typeof key !== 'number' || !Number.isInteger(key) || key < 1 || key > this.list.length + 1) {
      if (value === undefined) this.fields.delete(key);
      else this.fields.set(key, value);
      return;
    }
    if (key <= this.list.length) {
      this.list[key - 1] = value;
      while (this.list.length > 0 && this.list.at(-1) === undefined) this.list.pop();
      return;
    }
    if (value === undefined) return void this.fields.delete(key);
    this.list.push(value);
    this.fields.delete(key);
    // What stood behind the gap belongs to the list now.
    for (let next = this.list.length + 1; this.fields.has(next); next += 1) {
      this.list.push(this.fields.get(next));
      this.fields.delete(next);
    }
  }

  get length(): number {
    return this.list.length;
  }

  /** In the order of `pairs`. */
  entries(): readonly (readonly [LuaValue, LuaValue])[] {
    const listed = this.list.map((value, i) => [i + 1, value] as const).filter(([, value]) => value !== undefined);
    return [...listed, ...this.fields];
  }
}

export function isTrue(value: LuaValue): boolean {
  return value !== undefined && value !== false;
}

export function kindOf(value: LuaValue): string {
  if (value === undefined) return 'nil';
  return value instanceof Table ? 'table' : typeof value;
}

/** Text, and numbers as text; undefined for anything else. */
export function textOf(value: LuaValue): string | undefined {
  if (typeof value === 'string') return value;
  if (typeof value !== 'number') return undefined;
  if (Number.isInteger(value) && Math.abs(value) < 1e14) return String(value);
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'nan' : value > 0 ? 'inf' : '-inf';
  const text = String(Number(value.toPrecision(14)));
  // As C prints it: `1e+15`, `1e-07`.
  return Number.isInteger(value) && !text.includes('e')
    ? value.toExponential().replace(/(\.\d{13})\d+/, '$1')
    : text.replace(/e([+-])(\d)$/, 'e$10$2');
}

/** Numbers, and text that is one; undefined for anything else. */
export function numberOf(value: LuaValue): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return undefined;
  const text = value.trim();
  if (!/^[+-]?(?:0x[0-9a-f]+|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)$/i.test(text)) return undefined;
  return /^-0x/i.test(text) ? -Number(text.slice(1)) : Number(text.replace(/^\+/, ''));
}
