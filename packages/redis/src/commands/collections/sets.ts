import type { Keyspace } from '../../execution/keyspace.ts';
import { type Reply, ReplyError, SetReply } from '../../protocol/reply.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, writesMembers } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { popCount, signedCount } from './arguments.ts';
import { memberScan } from './member-scan.ts';
import { sample } from './sampling.ts';
import { workOf } from './work-limit.ts';

function sadd(keyspace: Keyspace, call: Call): Reply {
  const set = keyspace.setAt(call.key);
  return workOf(keyspace, call).count(call.args.slice(2), (member) => set.add(member));
}

function srem(keyspace: Keyspace, call: Call): Reply {
  const set = keyspace.setAt(call.key);
  return workOf(keyspace, call).count(call.args.slice(2), (member) => set.delete(member));
}

function smove(keyspace: Keyspace, call: Call): Reply {
  const [from = '', to = ''] = call.keys;
  const member = call.bytes(3);
  const source = keyspace.setAt(from);
  // As in Redis, the destination may have any type if the source does not exist.
  if (source.size === 0 || from === to) return Number(source.has(member));
  const destination = keyspace.setAt(to);
  if (!source.delete(member)) return 0;
  destination.add(member);
  return 1;
}

function smismember(keyspace: Keyspace, call: Call): Reply {
  const set = keyspace.setAt(call.key);
  return workOf(keyspace, call).map(call.args.slice(2), (member) => Number(set.has(member)));
}

function smembers(keyspace: Keyspace, call: Call): Reply {
  const set = keyspace.setAt(call.key);
  return new SetReply(workOf(keyspace, call).collect(set.size, () => set.all()));
}

function srandmember(keyspace: Keyspace, call: Call): Reply {
  if (call.args.length > 3) throw new ReplyError(SYNTAX_ERROR);
  const count = call.args.length === 3 ? Number(signedCount(call, 2)) : undefined;
  const chosen = sample(keyspace, call, keyspace.setAt(call.key), count);
  return count === undefined ? (chosen[0] ?? null) : chosen;
}

function spop(keyspace: Keyspace, call: Call): Reply {
  const count = popCount(call);
  const set = keyspace.setAt(call.key);
  const chosen = sample(keyspace, call, set, count);
  if (chosen.length > 0 && chosen.length === set.size) keyspace.delete(call.key);
  else workOf(keyspace, call).count(chosen, (member) => set.delete(member));
  return count === undefined ? (chosen[0] ?? null) : new SetReply(chosen);
}

const sismember: KeyCommand['run'] = (keyspace, call) => Number(keyspace.setAt(call.key).has(call.bytes(2)));
const sscan = memberScan<Buffer>(
  (keyspace, id) => keyspace.setAt(id),
  (member) => [member],
);

export const sets: readonly KeyCommand[] = [
  { ...writesKey, name: 'sadd', arity: -3, run: sadd },
  { ...writesKey, name: 'srem', arity: -3, run: srem },
  { ...writesKey, name: 'smove', arity: 4, keys: [1, 2, 1], run: smove },
  { ...writesMembers, name: 'spop', arity: -2, run: spop },
  { ...readsKey, name: 'sismember', arity: 3, run: sismember },
  { ...readsKey, name: 'smismember', arity: -3, run: smismember },
  { ...readsKey, name: 'scard', arity: 2, run: (keyspace, { key }) => keyspace.setAt(key).size },
  { ...readsMembers, name: 'smembers', arity: 2, run: smembers },
  { ...readsMembers, name: 'srandmember', arity: -2, run: srandmember },
  { ...readsMembers, name: 'sscan', arity: -3, run: sscan },
];
