/** SORT and SORT_RO. ALPHA compares bytes, as Redis does in the C locale. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { parseDoubleLeniently } from '../../protocol/doubles.ts';
import { KEY_BYTES_MAX } from '../../protocol/limits.ts';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import { idOf } from '../../values/ids.ts';
import { type Call, type KeyCommand, readsMembers, writesMembers } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { requireKeys } from '../permissions.ts';
import { limitRange } from './arguments.ts';
import { readRange } from './ranges.ts';
import { workOf } from './work-limit.ts';

/** Maps an element to the value that a BY or GET pattern names. */
type Lookup = (element: Buffer) => Buffer | null;

interface SortOptions {
  isSorted: boolean;
  isDescending: boolean;
  isAlpha: boolean;
  offset: number;
  count: number;
  by: Lookup;
  readonly gets: Lookup[];
}

const itself: Lookup = (element) => element;
const defaults = { isSorted: true, isDescending: false, isAlpha: false, offset: 0, count: -1, by: itself };
const empty = Buffer.alloc(0);
const valueCounts = new Map(Object.entries({ ASC: 0, DESC: 0, ALPHA: 0, BY: 1, GET: 1, STORE: 1, LIMIT: 2 }));

/** Each option with the position of its first value. An unknown or incomplete option has an empty name. */
function* optionsIn(args: readonly Buffer[]): Iterable<readonly [name: string, at: number]> {
  for (let at = 2; at < args.length; at += 1) {
    const name = args[at]?.toString('latin1').toUpperCase() ?? '';
    const values = valueCounts.get(name) ?? args.length;
    yield [at + values < args.length ? name : '', at + 1];
    at += values;
  }
}

/** The last STORE option counts. */
function destinationOf(args: readonly Buffer[]): number[] {
  let positions: number[] = [];
  for (const [name, at] of optionsIn(args)) if (name === 'STORE') positions = [at];
  return positions;
}

function parseOptions(keyspace: Keyspace, call: Call): SortOptions {
  const options: SortOptions = { ...defaults, gets: [] };
  for (const [name, at] of optionsIn(call.args)) {
    if (name === '' || (name === 'STORE' && call.isRead)) throw new ReplyError(SYNTAX_ERROR);
    if (name === 'ASC' || name === 'DESC') options.isDescending = name === 'DESC';
    else if (name === 'ALPHA') options.isAlpha = true;
    else if (name === 'GET') options.gets.push(lookupOf(keyspace, call, call.bytes(at)));
    else if (name === 'LIMIT') [options.offset, options.count] = [Math.max(0, call.number(at)), call.number(at + 1)];
    else if (name === 'BY') {
      options.by = lookupOf(keyspace, call, call.bytes(at));
      options.isSorted &&= call.bytes(at).includes('*');
    }
  }
  return options;
}

/** The keys that a BY or GET pattern reads depend on the data, so each lookup checks that the client may read its key. */
function lookupOf(keyspace: Keyspace, call: Call, pattern: Buffer): Lookup {
  const work = workOf(keyspace, call);
  work.step();
  if (String(pattern) === '#') return (element) => work.visit(element);
  const starAt = pattern.indexOf('*');
  if (starAt < 0) return () => work.visit(null);
  const arrowAt = pattern.indexOf('->', starAt);
  const field = arrowAt < 0 ? empty : pattern.subarray(arrowAt + 2);
  const prefix = pattern.subarray(0, starAt);
  const suffix = pattern.subarray(starAt + 1, field.length > 0 ? arrowAt : pattern.length);
  return (element) => {
    work.step(pattern.length + element.length);
    if (prefix.length + element.length + suffix.length > KEY_BYTES_MAX) return work.visit(null);
    const id = idOf(call.database, Buffer.concat([prefix, element, suffix]));
    requireKeys(call.requester, call.command.name, [id]);
    if (keyspace.typeOf(id) !== (field.length > 0 ? 'hash' : 'string')) return work.visit(null);
    work.open(keyspace, id);
    return work.visit((field.length > 0 ? keyspace.hashAt(id).get(field) : keyspace.string(id)) ?? null);
  };
}

/** A range of a list or sorted set, in its own order. */
function readOrdered(keyspace: Keyspace, call: Call, { offset, count, isDescending } = defaults): Buffer[] {
  const work = workOf(keyspace, call);
  const rangeIn = (size: number) => limitRange({ from: 0, to: size }, offset, count, isDescending);
  if (keyspace.typeOf(call.key) === 'zset') {
    const set = keyspace.sortedSetAt(call.key);
    return readRange(work, set, rangeIn(set.size), isDescending).map(({ member }) => member);
  }
  const list = keyspace.listAt(call.key);
  return readRange(work, list, rangeIn(list.size), isDescending);
}

function select(keyspace: Keyspace, call: Call, options: SortOptions): Buffer[] {
  const work = workOf(keyspace, call);
  const set = keyspace.typeOf(call.key) === 'set' ? keyspace.setAt(call.key) : undefined;
  if (set === undefined && !options.isSorted) return readOrdered(keyspace, call, options);
  const elements = set === undefined ? readOrdered(keyspace, call) : work.collect(set.size, () => set.all());
  // A set has no order, so sort it alphabetically even if BY disables sorting, as Redis does for reproducible results.
  const { by, isAlpha } = options.isSorted ? options : { by: itself, isAlpha: true };
  const rows = work.map(elements, (element) => {
    const weight = by(element);
    const score = isAlpha ? Number(weight !== null) : parseDoubleLeniently(weight ?? empty, true);
    if (score === undefined) throw new ReplyError("ERR One or more scores can't be converted into double");
    return { element, score, text: (isAlpha ? (weight ?? empty) : element).toString('latin1') };
  });
  const direction = options.isDescending ? -1 : 1;
  rows.sort((a, b) => {
    work.step(a.text.length);
    return direction * (a.score - b.score || (a.text < b.text ? -1 : Number(a.text !== b.text)));
  });
  const { from, to } = limitRange({ from: 0, to: rows.length }, options.offset, options.count, false);
  return rows.slice(from, to).map(({ element }) => element);
}

function run(keyspace: Keyspace, call: Call): Reply {
  const options = parseOptions(keyspace, call);
  const { gets } = options;
  const elements = select(keyspace, call, options);
  const work = workOf(keyspace, call);
  work.expect(elements.length * gets.length);
  const values = gets.length === 0 ? elements : elements.flatMap((element) => gets.map((get) => get(element)));
  const [, destination] = call.keys;
  if (destination === undefined) return values;
  keyspace.delete(destination);
  const list = keyspace.listAt(destination);
  work.map(values, (value) => list.insert(list.size, value ?? empty));
  return values.length;
}

export const sort: readonly KeyCommand[] = [
  { ...writesMembers, name: 'sort', arity: -2, movableKeys: destinationOf, run },
  { ...readsMembers, name: 'sort_ro', arity: -2, run },
];
