/**
 * Visitors whose sessions have new IDs, end in some way, and are created again later. The mixed workload's own keys
 * soon all have lasting tombstones, which would hide one that ends too early.
 */
import { encodeValue, housekeepingDeletion, type Request, storeCommand } from '@holdfast/protocol';
import type { CallerPorts } from './caller.ts';
import { raceEndings } from './racing-endings.ts';
import { raceLogins } from './racing-logins.ts';
import { RedisCaller } from './redis-caller.ts';
import { refuseImpersonation } from './refused-impersonation.ts';
import { SessionCaller } from './session-caller.ts';
import { sessionRequests } from './session-requests.ts';

export const VISITOR_PREFIX = 'a/visitor-';
const VISITORS = 12;
const ARRIVAL_MS_MAX = 5_000;
/** Longer than the second to which the expiry of a tombstone is rounded up. */
const ABSENCE_MS_MAX = 2_000;

export function runVisitors(ports: CallerPorts, isOver: () => boolean): Promise<unknown> {
  return Promise.all(Array.from({ length: VISITORS }, (_, number) => visit(ports, number, isOver)));
}

async function visit(ports: CallerPorts, number: number, isOver: () => boolean): Promise<void> {
  const { world, inputs } = ports;
  const { scheduler, profile } = world;
  const { random } = inputs;
  await scheduler.sleep(random.between(0, Math.min(profile.faultMs / 2, ARRIVAL_MS_MAX)));
  const id = `${VISITOR_PREFIX}${number}-${Math.round(scheduler.nowMs)}`;
  const store = (ttlMs: number): Request => storeCommand(id, encodeValue(number), { ttlMs });
  const send = async (...requests: Request[]): Promise<void> => {
    for (const request of requests) if (!isOver()) await new SessionCaller(ports, 'http').run([request]);
  };
  const logOut = () => send(store(100), { type: 'delete', ids: [id] });
  const expire = () => send(store(60_000), { type: 'touch', id, ttlMs: 1 }, { type: 'cleanup' });
  const evict = () =>
    send(store(60_000), { type: 'txn', guards: [], thenDo: housekeepingDeletion(id, null), elseDo: [] });
  const changeId = () =>
    new RedisCaller(ports).run([
      ['set', id, 'login'],
      ['session.setuser', id, inputs.user()],
      ['set', id, 'cart'],
      ['rename', id, `${id}-next`],
    ]);
  const useRecords = async (): Promise<void> => {
    const [user, prefix] = [inputs.user(), `${VISITOR_PREFIX}${number}-`];
    const create = (key: string) => ['session.create', key, user, '{}', 'PX', '60000', 'LIMIT', '2', 'PREFIX', prefix];
    await Promise.all([id, `${id}-b`, `${id}-c`].map((key) => new RedisCaller(ports).run([create(key)])));
    await scheduler.sleep(random.between(0, 100));
    await new RedisCaller(ports).run([
      ['session.check', `${id}-b`, user],
      ['session.rename', `${id}-b`, `${id}-next`, user],
      ['del', `${id}-next`],
      ['session.check', `${id}-next`, user],
      create(`${id}-d`),
      ['session.create', `${id}-e`, inputs.user(), '{}', 'PX', '60000'],
      ['session.check', `${id}-c`, user],
      ['session.deluser', user, 'PREFIX', prefix],
      ['session.check', id, user],
    ]);
  };
  const race = () => raceLogins(ports, `${id}:`);
  const endOthers = () => raceEndings(ports, `${id}:`);
  const impersonate = () => refuseImpersonation(ports, `${id}:`);
  await random.pick([
    logOut,
    logOut,
    logOut,
    expire,
    evict,
    changeId,
    changeId,
    useRecords,
    race,
    race,
    endOthers,
    endOthers,
    impersonate,
  ])();
  await scheduler.sleep(random.between(0, ABSENCE_MS_MAX));
  // The replies to conditional writes show whether the key stays deleted.
  const load = { ...sessionRequests['load-members'](inputs.begin(undefined, [id])), base: null };
  await send(random.pick([storeCommand(id, encodeValue(number), { ifAbsent: true }), load]));
}
