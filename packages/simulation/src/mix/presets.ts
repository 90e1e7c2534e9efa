/** Each seed uses a subset of the mixed workload, because one kind of request can hide another's bugs (swarm testing). */
import { isPreset, type WorkloadKind } from '../faults/kinds.ts';
import type { Profile } from '../faults/profile.ts';
import type { Random } from '../world/random.ts';
import { type RedisCommand, redisCommands } from './redis-commands.ts';
import { type SessionOperation, sessionRequests } from './session-requests.ts';
import type { Form, Shape } from './shape.ts';

/** Thresholds that limit batching. If one is lowered, bursts are kept short, or they would create too many log entries. */
const batchLimits = ['redis.openCommands', 'redis.runUnits', 'redis.runBytes'];

const named = (pattern: RegExp): RedisCommand[] =>
  redisCommands.filter(({ name, group }) => pattern.test(`${name} ${group}`));
const times = <T>(count: number, item: T): T[] => Array(count).fill(item);
const mixed: Shape['callers'] = ['native', 'http', 'redis', 'redis', 'native', 'redis'];

const presets: Partial<Record<WorkloadKind, Partial<Shape>>> = {
  sessions: { callers: ['native', 'native', 'native', 'native', 'http', 'http'] },
  crowd: { callers: times(4, mixed).flat(), keys: 24 },
  reads: {
    callers: [...mixed, ...mixed],
    operations: ['store', 'get', 'get'],
    commands: named(/^(get|mget|set) /),
    pinnedShare: 1,
    burstMax: 1,
    rounds: 4,
  },
  population: { keys: 96 },
  boundaries: { hasBoundaries: true, keys: 4 },
  counters: {
    callers: mixed,
    operations: ['increment', 'increment', 'get'],
    commands: named(/^(incr|hincrby|append|hset|get) /),
    keys: 3,
    burstMax: 3,
    pinnedShare: 0.7,
  },
  strings: { callers: ['native', ...times(5, 'redis' as const)], commands: named(/ (Strings|Keys|Expiry)$/) },
  collections: {
    callers: ['native', ...times(5, 'redis' as const)],
    commands: [
      ...named(/ (Hashes|Lists|Sets|Sorted sets)$|^(del|rename|copy|pexpire) /),
      // Favor commands that grow and shrink collections, so that their storage pages split and merge.
      ...times(6, named(/^(rpush|lpush|zadd|hset|lrange|ltrim|zremrangebyrank|zmscore) /)).flat(),
    ],
    keys: 5,
  },
  callers: {
    callers: ['native', 'native', 'native', 'http', 'http', 'http'],
    operations: ['store', 'store', 'take', 'txn', 'increment'],
    hasBoundaries: true,
    leaveChance: 0.7,
  },
  scripts: {
    callers: times(5, 'redis'),
    // A script that begins with GET is slow.
    commands: [...named(/^(incr|append|rpush|del) /), ...times(3, named(/^get /)).flat()],
    forms: ['script', 'script', 'script', 'transaction', 'command'],
    burstMax: 4,
  },
  policies: {
    callers: ['native', 'http', ...times(5, 'redis' as const)],
    operations: [
      ...(Object.keys(sessionRequests) as SessionOperation[]),
      ...times(3, ['store', 'store', 'delete', 'increment', 'regenerate', 'txn', 'set-user'] as const).flat(),
      ...times(3, ['load-members', 'txn'] as const).flat(),
    ],
    commands: [
      ...named(/ (Strings|Keys|Expiry)$|^\w+store |^(sort|zadd|hsetnx|xadd|lmove|smove|[lr]pop|hdel) /),
      ...times(3, named(/^(get|copy|rpush|hset|sadd|session\.\w+) /)).flat(),
      ...times(10, named(/^(set|setex|del|rename|session\.setuser) /)).flat(),
    ],
    forms: ['command', 'command', 'command', 'command', 'transaction', 'watch', 'script'],
    keys: 24,
    spreadMs: 0,
    burstMax: 30,
  },
  refreshes: { callers: ['native', 'redis', 'redis'], commands: named(/ Expiry$|^(p?setex|set|del) /), burstMax: 2 },
  queues: {
    callers: times(5, 'redis'),
    commands: named(/^(b[lrz]\w+|rpush|lpush|zadd) /),
    forms: ['command'],
    burstMax: 2,
    rounds: 3,
  },
  streams: {
    callers: ['native', ...times(4, 'redis' as const)],
    operations: ['get', 'meta', 'read-members', 'list', 'watch', 'touch', 'regenerate'],
    commands: [
      ...times(2, named(/ Streams$/)).flat(),
      ...named(/^(pf\w+|del|rename|copy|pexpire) /),
      ...times(6, named(/^(xadd|xgroup|xreadgroup) /)).flat(),
    ],
    keys: 4,
    burstMax: 12,
  },
  restores: {
    callers: ['native', 'http', 'redis', 'redis', 'native', 'http'],
    operations: [
      ...(Object.keys(sessionRequests) as SessionOperation[]),
      ...times(4, ['store', 'delete', 'delete'] as const).flat(),
      ...times(2, 'delete-by-user' as const),
    ],
    keys: 36,
    scopedShare: 0.8,
    rounds: 1,
    burstMax: 3,
  },
  tokens: { scopedShare: 0.7 },
};

export function drawShape(random: Random, { workload, companions, thresholds, proxies, hasPolicies }: Profile): Shape {
  const subset = <T>(all: readonly T[], share = random.pick([0.2, 0.5, 1])): T[] =>
    all.filter(() => random.chance(share));
  const isAlone = isPreset(workload) || workload === 'restores';
  const groups = [
    'Keys',
    'Expiry',
    ...subset(['Strings', 'Hashes', 'Lists', 'Sets', 'Sorted sets', 'Streams', 'Databases'], 0.4),
    ...subset(["Sessions' users"], hasPolicies ? 1 : 0.2),
  ];
  // A flush must not delete another workload's keys.
  const mayFlush = workload === 'restores' || (isAlone && companions.length === 0);
  const usable = redisCommands.filter(
    ({ name, group }) => groups.includes(group) && (mayFlush || !name.startsWith('flush')),
  );
  const creators = usable.filter(({ name }) => /^(append|incr|hset|rpush|sadd|zadd|xadd)$/.test(name));
  return {
    callers: [
      random.pick(['http', 'redis']),
      ...Array.from({ length: isAlone ? random.pick([3, 5, 8]) : 1 }, () => random.pick(mixed)),
    ],
    operations: ['store', 'store', 'store', 'get', ...subset(Object.keys(sessionRequests) as SessionOperation[])],
    commands: [
      ...times(6, [...creators, ...named(/^set /)]).flat(),
      ...times(3, named(/^(get|del) /)).flat(),
      ...subset(usable),
      ...times(hasPolicies ? 3 : 0, named(/^session\./)).flat(),
      ...(workload === 'restores' ? times(8, named(/^(del|unlink|getdel) /)).flat() : []),
    ],
    forms: [
      ...times(4, [
        'command',
        'command',
        'command',
        ...subset(['transaction', 'watch', 'script'], 0.6),
      ] as Form[]).flat(),
      'abandoned',
    ],
    keys: random.pick([2, 3, 6, 12, 24]),
    hasBoundaries: false,
    hasQuota: isAlone && !companions.includes('quotas') && random.chance(0.15),
    // With proxies, every seed allows scoped tokens. Only callers with such tokens use the test proxy that skips
    // permission checks.
    scopedShare: random.pick(proxies > 0 ? [0.3, 0.6] : [0, 0.3, 0.6]),
    pinnedShare: random.pick([0, 0.5, 1]),
    spreadMs: random.pick([0, 0, 3]),
    rounds: random.pick([1, 1, 3]),
    burstMax: random.pick(batchLimits.some((name) => name in thresholds) ? [3, 12, 40] : [12, 200, 400, 400, 400]),
    leaveChance: random.pick([0, 0.05, 0.3]),
    abandonChance: random.pick([0, 0.05, 0.2]),
    ...presets[workload],
  };
}
