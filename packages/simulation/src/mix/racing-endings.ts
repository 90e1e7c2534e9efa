/**
 * Three devices of one user, which end each other and create tokens at the same time. Each of these commands can send several writes.
 * The model checks those in the log, and this file checks what the replies promise together.
 */
import { limits } from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import { CROWDED_USER_PREFIX } from '../model/deletions.ts';
import type { Words } from '../model/redis-units.ts';
import type { Resp } from '../redis/resp-client.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import { chooseMachine } from '../workload/native-client.ts';
import type { CallerPorts } from './caller.ts';

const INVARIANT = 'an ended login does nothing';
const PAUSE_MS_MAX = 10;
/** The share of races whose user has more keys than the index lists. Each of those takes a thousand writes. */
const CROWDED_SHARE = 0.1;
const CROWD_TTL_MS = 10_000;
const CROWD_BATCH = 100;

/** Sends the commands on a connection of their own. */
export async function pipeline(ports: CallerPorts, commands: readonly Words[]): Promise<Resp[]> {
  const { world, inputs, machines, token } = ports;
  const { random } = inputs;
  const client = connectRedis(world.proxies.route(chooseMachine(machines, random), false, undefined));
  await client.send('AUTH', token);
  await world.scheduler.sleep(random.between(0, random.pick([0, PAUSE_MS_MAX])));
  const replies = client.isOpen ? await Promise.all(commands.map((words) => client.send(...words))) : [];
  client.end();
  return replies;
}

/** @param application the prefix of the keys, which no other caller may use */
export async function raceEndings(ports: CallerPorts, application: string): Promise<void> {
  const { world, inputs } = ports;
  const { random } = inputs;
  const isCrowded = random.chance(CROWDED_SHARE);
  const [user, prefix] = [isCrowded ? CROWDED_USER_PREFIX + inputs.serial() : inputs.user(), `${application}login:`];
  const newKey = (letter: string): string => prefix + letter + inputs.serial().padStart(31, '0');
  const send = async (...words: Words): Promise<Resp> => (await pipeline(ports, [words]))[0];
  const create = (key: string, ...options: Words) => send('session.create', key, user, '{}', 'PX', '60000', ...options);
  const as = (key: string): Words => ['PREFIX', prefix, 'CALLER', key, user];
  const exists = (key: string): boolean => world.model.history.at().get(key) !== undefined;
  const [owner, thief, third] = [newKey('d'), newKey('d'), newKey('d')];
  if (isCrowded) {
    // The index keeps other keys, which no ending deletes, or tokens, which the first step deletes.
    const crowd = random.pick([`${application}other:`, `${application}other:`, `${prefix}k`]);
    const keys = Array.from({ length: limits.sessionsPerUserMax }, (_, at) => crowd + `f${at}`.padStart(31, 'f'));
    const commands = keys.map((key) => ['session.create', key, user, '{}', 'PX', `${CROWD_TTL_MS}`]);
    // On a slow disk, the first keys expire before the last are written, and the writes would outlast the run.
    const untilMs = world.scheduler.nowMs + CROWD_TTL_MS;
    while (commands.length > 0 && world.scheduler.nowMs < untilMs)
      await pipeline(ports, commands.splice(0, CROWD_BATCH));
  }
  const created = await Promise.all([owner, thief, third].map((key) => create(key)));
  if (created.some((reply) => reply !== 'OK')) return;

  const [renamed, stolen, { restores }] = [random.pick([owner, newKey('d')]), newKey('k'), world.model.oracle];
  const restoresBefore = restores.size;
  const isRenamed = renamed !== owner;
  const replies = await Promise.all([
    send('session.endothers', user, ...as(owner), ...(isRenamed ? ['RENAME', owner, renamed] : [])),
    random.chance(0.5)
      ? send('session.endothers', user, ...as(thief))
      : send('session.enddevice', user, renamed.slice(prefix.length), ...as(thief)),
    // A rename also ends the copies of the owner's cookie.
    create(stolen, 'CALLER', isRenamed ? random.pick([thief, owner]) : thief, user),
  ]);
  const [ofOwner, ofThief] = replies;
  // A restore may bring back or drop any of the records.
  if (typeof ofOwner !== 'number' || restores.size > restoresBefore) return;
  // Whichever of them ends the other one first, the second has no login any more.
  if (
    (typeof ofThief === 'number' && ofThief > 0) ||
    [owner, thief, third, stolen].some((key) => key !== renamed && exists(key))
  )
    throw new Violation(INVARIANT, `${application} has a survivor or a second winner after ${show(replies)}`);
  const rows = await send('session.devices', user, ...as(renamed));
  const isOwn = (row: Resp): boolean => Array.isArray(row) && prefix + row[0] === renamed && row[3] === 1;
  if (Array.isArray(rows) && !rows.every(isOwn) && restores.size === restoresBefore)
    throw new Violation(INVARIANT, `${application} lists ${show(rows)}, but only ${renamed} is left`);
}
