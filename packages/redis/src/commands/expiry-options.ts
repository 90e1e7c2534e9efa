/** Times at which keys end, as options and arguments tell them. */
import type { StateView } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import type { Call } from './call.ts';

/** How a time is told: in seconds or milliseconds, from now on or since 1970. */
export interface TimeUnit {
  readonly ms: 1 | 1_000;
  readonly isAbsolute: boolean;
}

export const units = {
  EX: { ms: 1_000, isAbsolute: false },
  PX: { ms: 1, isAbsolute: false },
  EXAT: { ms: 1_000, isAbsolute: true },
  PXAT: { ms: 1, isAbsolute: true },
} as const satisfies Readonly<Record<string, TimeUnit>>;

type Now = Pick<StateView, 'nowMs' | 'wallOffsetMs'>;

/** Beyond it Redis cannot count. */
const timeMsMax = 2 ** 63;

/**
 * The log time that an argument stands for.
 * @throws {ReplyError}
 */
export function timeIn(call: Call, at: number, unit: TimeUnit, { nowMs, wallOffsetMs }: Now): number {
  const told = Number(call.integer(at)) * unit.ms;
  const timeMs = unit.isAbsolute ? told : nowMs + wallOffsetMs + told;
  if (Math.abs(told) >= timeMsMax || timeMs >= timeMsMax) throw invalidTime(call);
  return timeMs - wallOffsetMs;
}

/** @throws {ReplyError} also for a time that is not above 0, which those who store a value refuse */
export function positiveTimeIn(call: Call, at: number, unit: TimeUnit, now: Now): number {
  if (call.integer(at) <= 0n) throw invalidTime(call);
  return timeIn(call, at, unit, now);
}

function invalidTime(call: Call): ReplyError {
  return new ReplyError(`ERR invalid expire time in '${call.command.name}' command`);
}

export const syntaxError = 'ERR syntax error';
