/** Requests that fill or empty the store, between backups and restores. */
import { collectionPageBytes, encodeValue, type Request, storeCommand } from '@holdfast/protocol';
import { idOf } from '@holdfast/redis/values';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import { covers, flushesIn } from '../model/deletions.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import { chooseMachine } from '../workload/native-client.ts';
import { beginWindow, type CallerPorts } from './caller.ts';
import type { Inputs } from './inputs.ts';

const LIST_ITEMS = 8;
/** A key that FLUSHDB must keep. */
const LOGIN_RECORD = `shop:login:d${'0'.repeat(31)}`;

/** Requests that create sessions, mostly with a user and no TTL. A few create lists, to cover paged collections. */
export function population(inputs: Inputs): Request[] {
  const { random, state } = inputs;
  const keys = [...inputs.keys, LOGIN_RECORD];
  const ids = [0, 1].flatMap((database) => keys.map((key) => idOf(database, Buffer.from(key))));
  const share = random.pick([0.2, 0.7]);
  return ids
    .filter((id) => state.get(id) === undefined && random.chance(share))
    .map((id) => {
      const ttlMs = random.chance(0.3) ? inputs.ttlMs() : null;
      const isRecord = id.endsWith(LOGIN_RECORD);
      if (!isRecord && random.chance(0.05)) return list(inputs, id, ttlMs);
      const user = isRecord || random.chance(0.8) ? inputs.user() : null;
      return { ...storeCommand(id, encodeValue({ [inputs.name()]: inputs.serial() }), {}), user, ttlMs };
    });
}

function list(inputs: Inputs, id: string, ttlMs: number | null): Request {
  const itemBytes = inputs.random.chance(0.2) ? collectionPageBytes.standard / (LIST_ITEMS - 1) : 0;
  const members = Array.from({ length: LIST_ITEMS }, () => {
    return { name: new Uint8Array(0), value: encodeValue(inputs.serial().padEnd(itemBytes, '.')), score: 0 };
  });
  return { type: 'load-members', id, ifRevision: null, kind: 'list', base: null, ttlMs, tags: [], members };
}

/**
 * Sends FLUSHALL or FLUSHDB, which is not atomic. Every key in scope must be gone, unless written meanwhile.
 * @throws {Violation}
 */
export async function flush({ world, machines, inputs: { random }, principal, token }: CallerPorts): Promise<void> {
  const client = connectRedis(world.proxies.route(chooseMachine(machines, random)));
  const database = principal.scope?.db ?? random.below(2);
  const name = random.pick(['flushall', 'flushall', 'flushdb']);
  const ready = await Promise.all([client.send('AUTH', token), client.send('SELECT', String(database))]);
  if (ready.some((reply) => reply !== 'OK')) return client.end();
  const { model } = world;
  const flushes = flushesIn({ principal, database, commands: [[name]], isTransaction: false });
  const [endWindow, endFlushes] = [beginWindow(world), model.oracle.beginFlushes(flushes)];
  const reply = await client.send(name);
  const window = endWindow();
  client.end();
  world.trace.line('flusher', () => `gets ${show(reply)} for ${show(flushes)}`);
  if (reply !== 'OK') return;
  endFlushes();
  model.oracle.acknowledged(flushes, window);
  const [before, after] = [model.history.at(window.from), model.history.at(window.to)];
  for (const id of before.ids()) {
    const session = after.get(id);
    if (session !== undefined && session === before.get(id) && flushes.some((each) => covers(each, id, session)))
      throw new Violation('effects match the model', `${name} of ${show(flushes)} has left ${show(id)}`);
  }
}
