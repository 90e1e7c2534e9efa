/** An impersonation ends, and a request that still has its session abandons its records. */
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import type { Ending } from '../model/endings.ts';
import type { Words } from '../model/redis-units.ts';
import type { Resp } from '../redis/resp-client.ts';
import type { CallerPorts } from './caller.ts';
import { pipeline } from './racing-endings.ts';

const INVARIANT = 'a refusal ends only a dead device';
const PAUSE_MS_MAX = 40;

/** @param application the prefix of the keys, which no other caller may use */
export async function refuseImpersonation(ports: CallerPorts, application: string): Promise<void> {
  const { world, inputs } = ports;
  const [admin, target, prefix] = [`admin-${inputs.serial()}`, inputs.user(), `${application}login:`];
  const newKey = (letter: string): string => prefix + letter + inputs.serial().padStart(31, '0');
  const [device, impersonation, { restores }] = [newKey('d'), newKey('i'), world.model.oracle];
  const restoresBefore = restores.size;
  const send = async (...words: Words): Promise<Resp> => (await pipeline(ports, [words]))[0];
  if ((await send('session.create', device, admin, '{}', 'PX', '60000')) !== 'OK') return;
  const options = ['PX', '60000', 'DEVICE', admin, 'CALLER', device, admin];
  if ((await send('session.create', impersonation, target, '{}', ...options)) !== 'OK') return;

  const hasReturned = inputs.random.chance(0.5);
  // The target can also be logged out while the request that returns is running.
  const isLoggedOut = !hasReturned || inputs.random.chance(0.5);
  if (isLoggedOut && (await send('session.deluser', target, 'PREFIX', prefix)) !== 1) return;
  if (hasReturned && (await send('session.end', impersonation, 'REASON', 'impersonation-end')) !== Number(!isLoggedOut))
    return;
  // A late return succeeds even if a quota or an outage refuses its ending.
  const isReturn = ({ device, reason }: Ending): boolean => device === admin && reason === 'impersonation-end';
  if (hasReturned && !world.model.endings.all().some(isReturn)) return;
  await world.scheduler.sleep(inputs.random.between(0, PAUSE_MS_MAX));
  const reply = await send('session.abandon', device, admin, impersonation, target);
  if (!hasReturned && reply instanceof Error && reply.message.includes('just returned'))
    throw new Violation(INVARIANT, `${application} was not refused after a logout`);
  // A restore may bring back or drop either record.
  if (typeof reply !== 'number' || restores.size > restoresBefore) return;
  // After the target's logout, 0 is correct too, because a short history may have dropped that ending.
  if (reply > (hasReturned ? 0 : 1) || (reply === 1 && world.model.history.at().get(device) !== undefined))
    throw new Violation(INVARIANT, `${application} got ${show(reply)} after ${hasReturned ? 'a return' : 'a logout'}`);
}
