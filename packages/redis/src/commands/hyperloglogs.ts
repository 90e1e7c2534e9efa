/** Commands on HyperLogLogs, which are strings. Unlike in Redis, PFCOUNT never stores its result, so it is a read. */
import type { Keyspace } from '../execution/keyspace.ts';
import { ok, type Reply } from '../protocol/reply.ts';
import { cachedCount, checkHeader, observe, Registers, withObservations } from '../values/hyperloglog.ts';
import { type Call, type KeyCommand, readsMembers, writesKey, writesMembers } from './call.ts';
import { workOf } from './collections/work-limit.ts';

function valueAt(keyspace: Keyspace, id: string): Buffer | undefined {
  const value = keyspace.string(id);
  if (value !== undefined) checkHeader(value);
  return value;
}

function unionOf(keyspace: Keyspace, call: Call): Registers {
  const work = workOf(keyspace, call);
  const union = new Registers();
  for (const id of call.keys) {
    const value = work.visit(valueAt(keyspace, id) ?? null);
    if (value !== null) union.merge(value);
  }
  return union;
}

function pfadd(keyspace: Keyspace, call: Call): Reply {
  const before = valueAt(keyspace, call.key);
  if (before !== undefined && call.args.length === 2) return 0;
  const work = workOf(keyspace, call);
  const observations = call.args.slice(2).map((element) => {
    work.step(element.length);
    return observe(element);
  });
  const after = withObservations(before, observations);
  if (after === undefined) return 0;
  keyspace.set(call.key, after);
  return 1;
}

function pfcount(keyspace: Keyspace, call: Call): Reply {
  const sole = call.keys.length === 1 ? valueAt(keyspace, call.key) : undefined;
  return (sole && cachedCount(sole)) ?? unionOf(keyspace, call).estimate();
}

function pfmerge(keyspace: Keyspace, call: Call): Reply {
  keyspace.set(call.key, unionOf(keyspace, call).encode());
  return ok;
}

export const hyperLogLogs: readonly KeyCommand[] = [
  { ...writesKey, name: 'pfadd', arity: -2, run: pfadd },
  { ...readsMembers, name: 'pfcount', arity: -2, keys: [1, -1, 1], run: pfcount },
  { ...writesMembers, name: 'pfmerge', arity: -2, keys: [1, -1, 1], run: pfmerge },
];
