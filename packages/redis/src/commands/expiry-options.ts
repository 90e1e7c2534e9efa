/** Parses expiry times. */
import { limits, type StateView } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';
import type { Call } from './call.ts';
import { INTEGER_MAX, INTEGER_MIN } from './numbers-in-text.ts';

/** Seconds or milliseconds, either relative or as Unix time. */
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

/**
 * Converts an argument to an expiry in log time (the clock of Raft entry timestamps), capped at the longest TTL.
 * @throws {ReplyError} for a time that does not fit 64 bits, as in Redis
 */
export function timeIn(call: Call, at: number, unit: TimeUnit, { nowMs, wallOffsetMs }: Now): number {
  const givenMs = call.integer(at) * BigInt(unit.ms);
  const timeMs = unit.isAbsolute ? givenMs : BigInt(Math.floor(nowMs + wallOffsetMs)) + givenMs;
  if (givenMs < INTEGER_MIN || timeMs > INTEGER_MAX) throw invalidTime(call);
  return Math.min(Number(givenMs) + (unit.isAbsolute ? -wallOffsetMs : nowMs), nowMs + limits.ttlMsMax);
}

/** Like `timeIn`, but refuses zero and negative times, as SET does. @throws {ReplyError} */
export function positiveTimeIn(call: Call, at: number, unit: TimeUnit, now: Now): number {
  if (call.integer(at) <= 0n) throw invalidTime(call);
  return timeIn(call, at, unit, now);
}

function invalidTime(call: Call): ReplyError {
  return new ReplyError(`ERR invalid expire time in '${call.command.name}' command`);
}

export const SYNTAX_ERROR = 'ERR syntax error';
