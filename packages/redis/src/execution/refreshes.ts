/** Recognizes the commands that a policy's `touchAfter` may skip: a lone, unconditional SET or EXPIRE of any spelling. */
import { isRequestError, type Refresh, reasonOf } from '@holdfast/protocol';
import type { Call } from '../commands/call.ts';
import { type TimeUnit, units } from '../commands/expiry-options.ts';
import { integerIn } from '../commands/numbers-in-text.ts';
import { ok } from '../protocol/reply.ts';
import { encodeText } from '../values/text-value.ts';
import { type Outcome, plainCall, type Unit } from './unit.ts';

const expiries = new Map<string, TimeUnit>([
  ['expire', units.EX],
  ['pexpire', units.PX],
  ['expireat', units.EXAT],
  ['pexpireat', units.PXAT],
]);

/** Undefined also if the key's policy skips nothing, or if this is a proxy, which leaves the decision to a node. */
export function refreshOf(given: readonly Unit[]): Refresh | undefined {
  const call = given.length === 1 && given[0] !== undefined ? plainCall(given[0]) : undefined;
  const policy = call?.requester.service.state.policyOf(call.key);
  if (call === undefined || (policy?.touchAfterMs ?? policy?.touchAfterPercent) === undefined) return undefined;
  const { name } = call.command;
  const { length } = call.args;
  if (name === 'set' && length === 3) return { id: call.key, data: encodeText(call.bytes(2)), ttlMs: null };
  if (name === 'set' && length === 5) return timed(call, (units as Record<string, TimeUnit>)[call.word(3)], 4, 2);
  if (name === 'setex' || name === 'psetex') return timed(call, name === 'setex' ? units.EX : units.PX, 2, 3);
  return length === 3 ? timed(call, expiries.get(name), 2) : undefined;
}

function timed(call: Call, unit: TimeUnit | undefined, timeAt: number, valueAt?: number): Refresh | undefined {
  const time = Number(integerIn(call.bytes(timeAt)) ?? 0);
  if (unit === undefined || time <= 0) return undefined;
  const data = valueAt === undefined ? undefined : encodeText(call.bytes(valueAt));
  return { id: call.key, data, ttlMs: time * unit.ms, isAbsolute: unit.isAbsolute };
}

export function isSkipped(error: unknown): boolean {
  return isRequestError(error) && reasonOf(error.failure) === 'skipped';
}

/** The reply that the command would have got if it had been written. */
export function skipped(given: readonly Unit[]): Outcome[] {
  const { requester, command } = (given[0] as Unit).calls[0] as Call;
  requester.sender?.onProgress(requester.service.clock.monotonicMs());
  return [{ reply: expiries.has(command.name) ? 1 : ok }];
}
