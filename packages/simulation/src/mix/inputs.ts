import { limits, type Scope } from '@holdfast/protocol';
import { BoundaryInputs } from '../inputs/boundary-inputs.ts';
import { isWithin, type Session, type State } from '../model/history.ts';
import { staysDeleted } from '../model/policies.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

/** A run's total input budget, in multiples of its largest input. Once that is spent, new inputs are small. */
const LARGE_INPUTS = 4;
const NAME_BYTES_MAX = 70_000;
const DRAWS_PER_HOT_KEY = 12;
const MS_PER_HOT_KEY = 100;

/** The keys, names and values of one seed. There are few of each, so that commands conflict. */
export class Inputs {
  readonly random: Random;
  readonly keys: readonly string[];
  readonly #world: World;
  /** Generates edge-case names and values. Undefined if the seed uses ordinary ones. */
  readonly #boundary: BoundaryInputs | undefined;
  readonly #names: readonly string[];
  readonly #ttlMsMax: number;
  readonly #valueBytesMax: number;
  readonly #usualOptionShare: number;
  /** The chance of using each option in the request being drawn. */
  #optionShare = 0.5;
  #scope: Scope | undefined;
  #focus: readonly string[] | undefined;
  #budgetBytes: number;
  #count = 0;
  #hotDraws = 0;

  constructor(world: World, random: Random, keys: number, hasBoundaries: boolean) {
    this.#world = world;
    this.random = random;
    const boundary = hasBoundaries ? new BoundaryInputs(random) : undefined;
    this.#boundary = boundary;
    const odd = boundary?.names(keys, random.pick([16, 400, Math.min(world.profile.inputBytesMax, 30_000)])) ?? [];
    const prefixes = ['a/', 'a/', odd.length > 0 ? '' : 'b/'];
    this.keys = Array.from({ length: keys }, (_, i) => `${prefixes[i % 3]}${odd[i] ?? i}`);
    const names = random.pick([2, 3, 6, 24]);
    this.#names = boundary?.names(names, limits.fieldBytesMax) ?? Array.from({ length: names }, (_, i) => String(i));
    this.#ttlMsMax = random.pick([20, 200, 200, 1_000, 5_000]);
    this.#valueBytesMax = random.pick([0, 0, 40, 300, 2_000]);
    this.#usualOptionShare = random.pick([0.15, 0.3, 0.5]);
    this.#budgetBytes = LARGE_INPUTS * world.profile.inputBytesMax;
  }

  /** Call before drawing a request. Its keys then come mostly from `scope`, and only from `focus` if that is given. */
  begin(scope: Scope | undefined, focus?: readonly string[]): this {
    this.#scope = scope && { ...scope, db: 0 };
    this.#focus = focus ?? (this.#world.profile.hasPolicies && this.random.chance(0.5) ? this.#hotKeys() : undefined);
    // Sometimes make every option likely. At the usual chance, a request would almost never combine many options.
    this.#optionShare = this.random.chance(0.2) ? 0.85 : this.#usualOptionShare;
    return this;
  }

  /** The cluster's current state, used to draw request preconditions that hold or only just fail. */
  get state(): State {
    return this.#world.model.history.at();
  }

  option(): boolean {
    return this.random.chance(this.#optionShare);
  }

  some<T>(least: number, most: number, draw: () => T): T[] {
    return Array.from({ length: least + this.random.below(most - least + 1) }, draw);
  }

  /** Draws a key, preferably one that is in scope and satisfies `suits`. */
  key(suits = (_key: string): boolean => true): string {
    for (let tries = this.random.pick([0, 4, 4, 4, 4, 4, 4]); ; tries -= 1) {
      const key = this.random.pick(this.#focus ?? this.keys);
      if (tries === 0 || (isWithin(this.#scope, key) && suits(key))) return key;
    }
  }

  session(id: string): Session | undefined {
    return this.state.get(id);
  }

  revision(id: string): number {
    return Math.max(1, (this.session(id)?.revision ?? 1) - this.random.pick([0, 0, 0, 1, 5, 50]));
  }

  /** A field or member name. */
  name(): string {
    return this.random.pick(this.#names);
  }

  /** Field names for a whole session or hash, which may be more numerous and longer than a partial update allows. */
  wideNames(): string[] {
    const count = this.random.pick([2, 5, 16, 130]);
    const bytesMax = Math.min(NAME_BYTES_MAX, Math.floor(this.#largest() / count));
    const names = this.#boundary?.series(count, Math.max(16, bytesMax)) ?? this.some(3, 12, () => `n${this.#count++}`);
    this.#budgetBytes -= names.join('').length;
    return names;
  }

  serial(): string {
    return String(++this.#count);
  }

  /** A unique value, often numeric. */
  value(): string {
    const number = this.serial();
    if (this.random.chance(0.4)) return number;
    // Favor one length, so that many changes keep the value's size.
    const length = this.random.pick([this.#valueBytesMax, this.random.below(this.#valueBytesMax)]);
    const value = this.#boundary?.text(this.#largest(), number) ?? number.padEnd(length, 'v');
    this.#budgetBytes -= value.length;
    return value;
  }

  /** A Redis value with one character per byte, not always valid UTF-8. */
  bytes(): string {
    const binary = this.random.chance(0.2) ? this.#boundary?.bytes(300) : undefined;
    return Buffer.from(binary ?? '').toString('latin1') + bytesOf(this.value());
  }

  ttlMs(): number {
    return this.random.chance(0.2) ? this.random.pick([60_000, 90_000]) : 1 + this.random.below(this.#ttlMsMax);
  }

  /** A time near the present, on the replicated log's clock. */
  timeMs(): number {
    return this.state.timeMs + Math.round(this.random.between(-0.5, 1) * this.#ttlMsMax);
  }

  user(): string {
    return this.random.pick(['ann', 'ann', 'bob']);
  }

  /** A key that one burst uses repeatedly, a key that all callers use at this time, and one that stays deleted. */
  #hotKeys(): string[] {
    const turns = [this.#hotDraws++ / DRAWS_PER_HOT_KEY, this.#world.scheduler.nowMs / MS_PER_HOT_KEY];
    const hot = turns.map((turn) => this.keys[Math.floor(turn) % this.keys.length] as string);
    const { state } = this;
    const deleted = this.keys.filter((key) => staysDeleted(state, key));
    return deleted.length === 0 ? hot : [...hot, this.random.pick(deleted)];
  }

  #largest(): number {
    const { inputBytesMax } = this.#world.profile;
    const isLarge = this.#budgetBytes > 0 && this.random.chance(0.3);
    return isLarge ? Math.min(inputBytesMax, limits.valueBytesMax - 65_536) : Math.min(inputBytesMax, 300);
  }
}

export function bytesOf(text: string): string {
  return Buffer.from(text).toString('latin1');
}
