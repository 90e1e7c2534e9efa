/** Seeded random commands, scripts and transactions. */
import {
  bitForms,
  collectionForms,
  exactCollectionForms,
  groupForms,
  growingForms,
  growingStreamForms,
  keyForms,
  redis72Forms,
  restoreOptions,
  streamForms,
} from './command-forms.ts';

export interface Command {
  readonly args: readonly string[];
  /** The commands whose replies EVAL or EXEC returns. */
  readonly parts?: readonly Command[];
}

interface Workload {
  readonly seed: number;
  readonly count: number;
  readonly subject: 'keys' | 'bits' | 'collections' | 'streams' | 'groups';
  readonly isBefore72: boolean;
  /** For one of several clients of a server. Its commands use only its own keys, and do not watch them. */
  readonly own?: OwnInputs;
}

interface OwnInputs {
  /** The client's key for one of the names used here. */
  readonly key: (name: string) => string;
  /** Additional values, fields and members. */
  readonly texts: readonly string[];
}

type Random = (below: number) => number;

/** The same numbers for the same seed. */
export function randomBy(seed: number): Random {
  let state = seed * 0x9e3779b1;
  return (below) => {
    state = (Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x6d2b79f5) | 0;
    return ((state ^ (state >>> 13)) >>> 0) % below;
  };
}

const unicode = Buffer.from('ü€🎉').toString('latin1');
const values = ['', 'a', 'text', '10', '-7', '007', '3.5', ' 1', unicode, '9223372036854775807', '{"cookie":{}}'];
/** Binary members, and members that do not fit in a page. */
const rareMembers = [...values, '\xff\xfe', '\x11a', 'x'.repeat(1_500), 'x'.repeat(9_000)];
const rareScores = ['inf', '-inf', '+Infinity', '1e3', '0x10', '.5', '1700000000000'];
const rareIds = ['0', '2', '0-0', '1-', 'x', '-1', '2-18446744073709551615', '18446744073709551616-0'];
const wrongArguments = [
  '',
  'x',
  '0',
  '1',
  '-1',
  '3',
  '1.5',
  'nan',
  '(',
  '1e999',
  'LIMIT',
  'COUNT',
  'WITHSCORES',
  'REV',
];
/** Matches the forms that read or write the keys of other clients. */
const sharedWords = /^(DBSIZE|KEYS)$|^weight:/;
const keysBySubject = {
  keys: ['k'],
  bits: ['k'],
  collections: [...'hlsz'],
  streams: ['st', 'st', 'hll'],
  groups: ['st'],
};
const types = ['hash', 'list', 'set', 'zset'];

/** Its arguments are commands, each behind its length. Errors are cut to their codes, which Redis keeps stable. */
const script = `local out, at = {}, 1
while at <= #ARGV do
  local last = at + tonumber(ARGV[at])
  local reply = redis.pcall(unpack(ARGV, at + 1, last))
  if type(reply) == 'table' and reply.err then reply = string.sub(reply.err, 1, 3) end
  out[#out + 1] = reply or 'null'
  at = last + 1
end
return out`;

/**
 * Copies a key with DUMP and RESTORE. The payloads of the two servers differ, so only the values can be compared.
 * ARGV holds the source, the destination, the TTL and RESTORE's options.
 */
const roundTrip = `local payload = redis.call('DUMP', ARGV[1])
if not payload then return 'missing' end
local reply = redis.pcall('RESTORE', ARGV[2], ARGV[3], payload, unpack(ARGV, 4))
return reply.err and string.gsub(reply.err, '^ERR ', '') or reply`;

function pick<T>(random: Random, items: readonly T[]): T {
  return items[random(items.length)] as T;
}

/** Collections grow and shrink by up to 400 members, so they keep crossing the boundary between small and large. */
function placeholders(random: Random, own: OwnInputs | undefined): Readonly<Record<string, () => string | string[]>> {
  const named = own?.key ?? String;
  const texts = own?.texts ?? [];
  const [rare, anyValue] = [
    [...rareMembers, ...texts],
    [...values, ...texts],
  ];
  const anyKey = () => named(`${pick(random, types)}:${random(3)}`);
  const key = (type: string) => () => (random(40) === 0 ? anyKey() : named(`${type}:${random(3)}`));
  const member = () => (random(60) === 0 ? pick(random, rare) : String(random(pick(random, [8, 100, 600]))));
  const score = () => (random(30) === 0 ? pick(random, rareScores) : String((random(81) - 40) / 4));
  const many = (one: () => string | string[]) => () =>
    Array.from({ length: 1 + random(pick(random, [5, 60, 400])) }, one).flat();
  const id = () => (random(25) === 0 ? pick(random, rareIds) : `${pick(random, [1, 2, 3, 3, 3])}-${random(10)}`);
  let lastId = 0;
  return {
    k: () => named(`key:${random(6)}`),
    number: () => named('number'),
    lex: () => named('lex'),
    v: () => pick(random, anyValue),
    i: () => String(random(21) - 10),
    f: () => (own !== undefined && random(2) === 0 ? pick(random, texts) : `field${random(4)}`),
    t: () => String(1_000 * (1 + random(5))),
    c: anyKey,
    h: key('hash'),
    l: key('list'),
    s: key('set'),
    z: key('zset'),
    m: member,
    d: score,
    // Redis 7.0 intersects wrongly if a score times its weight is NaN, so this weight is neither 0 nor infinite.
    factor: () => String((pick(random, [1, -1]) * (1 + random(40))) / 4),
    // A rank or count, a score bound, and a lexicographic bound.
    r: () => String(pick(random, [1, 1, -1]) * random(pick(random, [3, 20, 400]))),
    b: () => pick(random, ['', '(']) + score(),
    e: () => (random(4) === 0 ? pick(random, ['-', '+', '-', '+', 'x']) : pick(random, ['[', '(']) + member()),
    side: () => pick(random, ['LEFT', 'right']),
    flag: () => pick(random, ['NX', 'XX', 'GT', 'lt', 'CH']),
    how: () => pick(random, ['SUM', 'MIN', 'max']),
    bit: () => String(random(2)),
    offset: () => String(random(100)),
    unit: () => pick(random, ['BIT', 'bit', 'BYTE']),
    operator: () => pick(random, ['AND', 'or', 'XOR', 'NOT']),
    int: () => pick(random, ['i', 'u']) + pick(random, [1, 4, 8, 16, 33, 63, 64]),
    position: () => pick(random, [`#${random(4)}`, String(random(40))]),
    operand: () => String(pick(random, [1n, -1n]) * (2n ** pick(random, [0n, 3n, 7n, 16n, 62n]) - BigInt(random(2)))),
    st: () => named(`stream:${random(2)}`),
    hll: () => named(`hll:${random(2)}`),
    id,
    next: () => `${1 + random(3)}-*`,
    fresh: () => String(++lastId),
    recent: () => String(Math.max(0, lastId - random(pick(random, [6, 20, 100])))),
    few: () => String(random(pick(random, [4, 12]))),
    edge: () => (random(4) === 0 ? pick(random, ['-', '+']) : pick(random, ['', '(']) + id()),
    group: () => pick(random, ['mail', 'mail', 'mail', '\xff\0']),
    consumer: () => pick(random, ['ann', 'bob', '', unicode]),
    members: many(member),
    fields: many(() => [member(), member()]),
    scored: many(() => [score(), member()]),
    unscored: many(() => ['0', member()]),
  };
}

function randomForm(random: Random, { subject, isBefore72, own }: Workload): readonly string[] {
  if (subject === 'bits') return pick(random, bitForms);
  if (subject === 'groups') return pick(random, groupForms);
  if (subject === 'streams') return pick(random, random(5) < 2 ? growingStreamForms : streamForms);
  if (subject === 'keys') return pick(random, random(8) === 0 ? bitForms : keyForms);
  if (random(6) === 0) return pick(random, growingForms);
  if (random(5) === 0) return pick(random, exactCollectionForms);
  const form = pick(random, !isBefore72 && random(50) === 0 ? redis72Forms : collectionForms);
  // A wrong argument can become a key that other clients use too, or a weight of 0.
  if (own !== undefined || form.includes('factor')) return form;
  // ZRANK has a different arity before 7.2, and SORT with a damaged BY pattern has no defined order.
  if (random(6) > 0 || form.includes('BY') || (isBefore72 && /^Z(REV)?RANK/.test(form[0] ?? ''))) return form;
  const wrong = Array.from({ length: random(3) }, () => pick(random, wrongArguments));
  return form.toSpliced(1 + random(form.length), random(3), ...wrong);
}

/** Single commands, scripts, and transactions of both, some after a WATCH. */
export function commandsBy(workload: Workload): readonly Command[] {
  const random = randomBy(workload.seed);
  const fillers = placeholders(random, workload.own);
  const fill = (form: readonly string[]): Command => ({ args: form.flatMap((word) => fillers[word]?.() ?? word) });
  const plain = (): Command => {
    const form = randomForm(random, workload);
    // Unless it stores the result, Redis sorts texts only up to their first NUL.
    const isUnordered = form.includes('ALPHA') && !form.includes('STORE');
    const isUnsuitable = isUnordered || form.some((word) => sharedWords.test(word));
    return workload.own !== undefined && isUnsuitable ? plain() : fill(form);
  };
  const scripted = (): Command => {
    const parts = Array.from({ length: 1 + random(5) }, () =>
      random(10) === 0 ? fill(['SELECT', String(random(2))]) : plain(),
    );
    // A Lua table does not keep the order of a map.
    const hasMaps = parts.some(({ args: [name = ''] }) => /^X(READ|INFO)/.test(name));
    const calls = parts.flatMap(({ args }) => [String(args.length), ...args]);
    return { args: ['EVAL', `redis.setresp(${hasMaps ? 2 : 2 + random(2)}) ${script}`, '0', ...calls], parts };
  };
  const restored = (): Command => {
    const key = pick(random, keysBySubject[workload.subject]);
    const options = pick(random, restoreOptions);
    return fill(['EVAL', roundTrip, '0', key, key, ...options]);
  };
  const one = () => (random(10) === 0 ? scripted() : random(30) === 0 ? restored() : plain());
  const commands: Command[] = [];
  while (commands.length < workload.count) {
    if (workload.own === undefined && random(20) === 0)
      commands.push(fill(['WATCH', workload.subject === 'collections' ? 'c' : 'k']));
    else if (workload.subject === 'groups' && random(25) === 0) {
      const backlog = [...fill(['XADD', 'st']).args, 'fresh', 'f', 'v'];
      commands.push(...Array.from({ length: pick(random, [5, 10, 10, 70]) }, () => fill(backlog)));
    } else if (random(8) > 0) commands.push(one());
    else {
      const parts = Array.from({ length: random(6) }, one);
      commands.push({ args: ['MULTI'] }, ...parts, { args: [random(8) === 0 ? 'DISCARD' : 'EXEC'], parts });
    }
  }
  return commands;
}
