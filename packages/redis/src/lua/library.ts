/** What scripts find besides `redis`: the parts of Lua's own library that work on plain values. */
import { replaceAll, search } from './text-patterns.ts';
import { isTrue, kindOf, LuaError, type LuaFunction, type LuaValue, numberOf, Table, textOf } from './values.ts';

export function tableOf(functions: Readonly<Record<string, LuaValue>>): Table {
  const table = new Table();
  for (const [name, value] of Object.entries(functions)) table.set(name, value);
  return table;
}

export function textArgument(value: LuaValue): string {
  const text = textOf(value);
  if (text === undefined) throw new LuaError(`bad argument (string expected, got ${kindOf(value)})`);
  return text;
}

function numberArgument(value: LuaValue, absent?: number): number {
  const number = value === undefined ? absent : numberOf(value);
  if (number === undefined) throw new LuaError(`bad argument (number expected, got ${kindOf(value)})`);
  return number;
}

function tableArgument(value: LuaValue): Table {
  if (value instanceof Table) return value;
  throw new LuaError(`bad argument (table expected, got ${kindOf(value)})`);
}

function shown(value: LuaValue): string {
  return textOf(value) ?? (typeof value === 'boolean' || value === undefined ? String(value ?? 'nil') : kindOf(value));
}

/** A part of text or of a list as Lua names it: from 1 on, negative from the end. */
function range(length: number, from: LuaValue, to: LuaValue): readonly [from: number, to: number] {
  const [first, last] = [numberArgument(from, 1), numberArgument(to, -1)];
  return [
    Math.max(1, first < 0 ? length + first + 1 : first) - 1,
    Math.min(length, last < 0 ? length + last + 1 : last),
  ];
}

const nextPair: LuaFunction = (table, key) => {
  const entries = tableArgument(table).entries();
  const at = key === undefined ? 0 : entries.findIndex(([other]) => other === key) + 1;
  return entries[at] ?? [undefined];
};

const unpack: LuaFunction = (table, from, to) => {
  const list = tableArgument(table);
  const [first, last] = [numberArgument(from, 1), numberArgument(to, list.length)];
  if (last - first >= 8_000) throw new LuaError('too many results to unpack');
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, i) => list.get(first + i));
};

const base: Readonly<Record<string, LuaValue>> = {
  assert: (...values) => {
    if (isTrue(values[0])) return values;
    throw new LuaError(values[1] ?? 'assertion failed!');
  },
  error: (value) => {
    throw new LuaError(value);
  },
  ipairs: (table) => {
    const list = tableArgument(table);
    const next: LuaFunction = (_, at) => {
      const place = numberArgument(at) + 1;
      const value = list.get(place);
      return value === undefined ? [undefined] : [place, value];
    };
    return [next, list, 0];
  },
  next: nextPair,
  pairs: (table) => {
    // One step each, however long it is.
    const entries = tableArgument(table).entries().values();
    return [() => entries.next().value ?? [undefined], table, undefined];
  },
  select: (at, ...values) => (at === '#' ? [values.length] : values.slice(numberArgument(at) - 1)),
  tonumber: (value, radix) => {
    const base = numberArgument(radix, 10);
    if (base === 10) return [numberOf(value)];
    const number = Number.parseInt(textArgument(value), base);
    return [Number.isNaN(number) ? undefined : number];
  },
  tostring: (value) => [shown(value)],
  type: (value) => [kindOf(value)],
  unpack,
};

const math = tableOf({
  ...Object.fromEntries(
    (['abs', 'ceil', 'exp', 'floor', 'log', 'sqrt'] as const).map((name) => [
      name,
      ((value) => [Math[name](numberArgument(value))]) satisfies LuaFunction,
    ]),
  ),
  fmod: (left, right) => [numberArgument(left) % numberArgument(right)],
  huge: Number.POSITIVE_INFINITY,
  max: (...values) => [Math.max(...values.map((value) => numberArgument(value)))],
  min: (...values) => [Math.min(...values.map((value) => numberArgument(value)))],
  // A script may run again, on newer keys: only the last run counts.
  random: (from, to) => {
    if (from === undefined) return [Math.random()];
    const [first, last] = to === undefined ? [1, numberArgument(from)] : [numberArgument(from), numberArgument(to)];
    if (first > last) throw new LuaError("bad argument to 'random' (interval is empty)");
    return [first + Math.floor(Math.random() * (last - first + 1))];
  },
  randomseed: () => [],
  pow: (left, right) => [numberArgument(left) ** numberArgument(right)],
});

const string = tableOf({
  byte: (text, at) => [textArgument(text).codePointAt(numberArgument(at, 1) - 1)],
  char: (...codes) => [String.fromCharCode(...codes.map((code) => numberArgument(code) & 0xff))],
  find: (text, pattern, from, isPlain) => {
    const [subject, wanted, start] = [textArgument(text), textArgument(pattern), numberArgument(from, 1) - 1];
    if (isTrue(isPlain)) {
      const at = subject.indexOf(wanted, start);
      return at < 0 ? [undefined] : [at + 1, at + wanted.length];
    }
    const found = search(subject, wanted, start);
    return found === undefined ? [undefined] : [found.from + 1, found.to, ...found.captures];
  },
  format: (format, ...values) => [formatted(textArgument(format), values)],
  gsub: (text, pattern, by, countMax) => replaceAll(textArgument(text), textArgument(pattern), by, countMax),
  len: (text) => [textArgument(text).length],
  lower: (text) => [textArgument(text).replace(/[A-Z]+/g, (letters) => letters.toLowerCase())],
  match: (text, pattern, from) => {
    const found = search(textArgument(text), textArgument(pattern), numberArgument(from, 1) - 1);
    if (found === undefined) return [undefined];
    return found.captures.length > 0 ? found.captures : [textArgument(text).slice(found.from, found.to)];
  },
  rep: (text, count) => {
    const [part, times] = [textArgument(text), Math.max(0, numberArgument(count))];
    if (part.length * times > 1_048_576) throw new LuaError('resulting string too large');
    return [part.repeat(times)];
  },
  reverse: (text) => [[...textArgument(text)].reverse().join('')],
  sub: (text, from, to) => {
    const subject = textArgument(text);
    return [subject.slice(...range(subject.length, from, to))];
  },
  upper: (text) => [textArgument(text).replace(/[a-z]+/g, (letters) => letters.toUpperCase())],
});

const table = tableOf({
  concat: (list, separator, from, to) => {
    const { list: values, length } = tableArgument(list);
    const [first, last] = [numberArgument(from, 1), numberArgument(to, length)];
    return [
      values
        .slice(first - 1, last)
        .map(textArgument)
        .join(textArgument(separator ?? '')),
    ];
  },
  getn: (list) => [tableArgument(list).length],
  insert: (...args) => {
    const { list } = tableArgument(args[0]).forChange();
    if (args.length > 2) list.splice(numberArgument(args[1]) - 1, 0, args[2]);
    else list.push(args[1]);
    return [];
  },
  remove: (target, at) => {
    const { list } = tableArgument(target).forChange();
    return list.splice(numberArgument(at, list.length) - 1, 1);
  },
  sort: (target, isBefore) => {
    const { list } = tableArgument(target);
    const before = (left: LuaValue, right: LuaValue): boolean => {
      if (typeof isBefore === 'function') return isTrue(isBefore(left, right)[0]);
      return typeof left === 'number' ? left < numberArgument(right) : textArgument(left) < textArgument(right);
    };
    list.sort((left, right) => (before(left, right) ? -1 : before(right, left) ? 1 : 0));
    return [];
  },
  unpack,
});

export const library: Readonly<Record<string, LuaValue>> = {
  ...base,
  math: math.share(),
  string: string.share(),
  table: table.share(),
};

function formatted(format: string, values: readonly LuaValue[]): string {
  let next = 0;
  return format.replace(
    /%([-0]*)(\d*)(?:\.(\d+))?([a-zA-Z%])/g,
    (_, flags: string, width: string, digits, kind: string) => {
      if (kind === '%') return '%';
      const value = values[next++];
      const text = converted(kind, value, digits === undefined ? undefined : Number(digits));
      const length = Math.min(Number(width), 100);
      if (flags.includes('-')) return text.padEnd(length);
      return text.padStart(length, flags.includes('0') ? '0' : ' ');
    },
  );
}

function converted(kind: string, value: LuaValue, digits: number | undefined): string {
  if (kind === 's') return shown(value).slice(0, digits);
  const number = numberArgument(value);
  if (kind === 'd' || kind === 'i') return String(Math.trunc(number));
  if (kind === 'x') return Math.trunc(number).toString(16);
  if (kind === 'f') return number.toFixed(Math.min(digits ?? 6, 100));
  if (kind === 'g') return shown(Number(number.toPrecision(digits || 6)));
  throw new LuaError(`invalid option '%${kind}' to 'format'`);
}
