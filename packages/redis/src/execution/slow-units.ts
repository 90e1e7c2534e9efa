/** Records the execution time of commands and transactions, on the node that executes them. */
import type { SlowRequest } from '@holdfast/monitoring';
import { isRequestError } from '@holdfast/protocol';
import type { Call } from '../commands/call.ts';
import { shaOf } from '../lua/script-text.ts';
import { EncodedReply, isError, type Reply, type ReplyError } from '../protocol/reply.ts';
import { replyBytes } from '../protocol/reply-size.ts';
import { Abort, Refusal } from './interruptions.ts';
import type { Unit } from './unit.ts';

/** Reading a value of up to this size is never slow. */
const SMALL_VALUE_BYTES = 16_384;
/** A longer transaction may be slow even with small values, because no time slice ends it. */
const SHORT_TRANSACTION_CALLS = 16;
const BATCH_NAMES_MAX = 3;

export interface Execution {
  readonly unit: Unit;
  readonly durationMs: number;
  /** Undefined if the command or transaction was interrupted, and will be executed again. */
  reply: Reply | undefined;
  isPastLimit: boolean;
}

/** Whether the error is a limit on one request. A full quota or cluster is none, because it is not the script's fault. */
export function isPastLimit(error: unknown): boolean {
  if (isRequestError(error)) return error.code === 'TOO_LARGE';
  return error instanceof Abort && !(error instanceof Refusal);
}

export function recordExecution({ unit, durationMs, reply, isPastLimit }: Execution): void {
  const { calls } = unit;
  const first = calls[0];
  if (first === undefined) return;
  const { principal: caller, service } = first.requester;
  const { traffic, slowLog } = service.meter;
  traffic.of(caller).executionMs += durationMs;
  if (reply === undefined) return;
  const isAborted = isPastLimit && calls.some(namesScript);
  if (durationMs < slowLog.executionMs && !isAborted) return;
  const requestBytes = calls.reduce((sum, { args }) => args.reduce((all, { length }) => all + length, sum), 0);
  slowLog.addExecution({
    ...describeCalls(nameOf(unit), calls),
    outcome: isAborted ? 'aborted' : outcomeOf(reply),
    atMs: service.clock.wallMs(),
    caller,
    durationMs,
    sizeBytes: requestBytes + replyBytes(reply),
  });
}

/** Records scripts whose writes were refused as too large after their execution, which therefore logged no abort. */
export function recordOversizedScripts(units: readonly Unit[]): void {
  for (const unit of units.filter(({ calls }) => calls.some(namesScript)))
    recordExecution({ unit, durationMs: 0, reply: null, isPastLimit: true });
}

export function describeCalls(
  name: string,
  calls: readonly Call[],
): Pick<SlowRequest, 'protocol' | 'operation' | 'id' | 'script'> {
  const script = calls.find(namesScript);
  const id = (script ?? calls.find(({ keys }) => keys.length > 0))?.keys[0];
  return { protocol: 'redis', operation: name.toUpperCase(), id, script: script && scriptShaOf(script) };
}

/** A proxy's batch is named after its first few distinct commands, as in `HSET+EXPIRE`. */
export function describeBatch(units: readonly Unit[]): ReturnType<typeof describeCalls> {
  const names = [...new Set(units.map(nameOf))];
  const name = [...names.slice(0, BATCH_NAMES_MAX), ...(names.length > BATCH_NAMES_MAX ? ['…'] : [])].join('+');
  return describeCalls(
    name,
    units.flatMap(({ calls }) => calls),
  );
}

function nameOf({ calls, watched }: Unit): string {
  return watched === undefined ? (calls[0]?.command.name ?? '') : 'exec';
}

/** The outcome for the slow log. Only known error codes are kept, because a script's error message may contain user data. */
export function outcomeOf(reply: Reply): string {
  if (!isError(reply)) return 'ok';
  const text =
    reply instanceof EncodedReply ? String.fromCharCode(...reply.bytes.subarray(1, 16)) : (reply as ReplyError).message;
  return /^(LOADING|OOM|NOPERM|NOSCRIPT|WRONGTYPE|EXECABORT) /.exec(text)?.[1] ?? 'ERR';
}

/** Whether the call carries a script's text. An EVALSHA is rewritten to EVAL once its script is found. */
export function isScript({ command: { name } }: Call): boolean {
  return name === 'eval' || name === 'eval_ro';
}

export function isScriptBySha({ command: { name } }: Call): boolean {
  return name === 'evalsha' || name === 'evalsha_ro';
}

export function namesScript(call: Call): boolean {
  return isScript(call) || isScriptBySha(call);
}

/** Whether the commands include a script, or one that may be slow. Sessions use HGETALL, so it is judged by size. */
export function hasBulkWork(units: readonly Unit[], sizeOf: (id: string) => number): boolean {
  return units.some(({ calls }) =>
    calls.some((call) => {
      if (call.command.name !== 'hgetall') return namesScript(call) || call.mayBeSlow;
      return calls.length > SHORT_TRANSACTION_CALLS || sizeOf(call.key) > SMALL_VALUE_BYTES;
    }),
  );
}

/** Undefined if the argument of an EVALSHA is not a SHA-1. */
export function scriptShaOf(call: Call): string | undefined {
  if (isScript(call)) return shaOf(call.bytes(1));
  return /^[\da-f]{40}$/.exec(call.bytes(1).toString('latin1', 0, 41).toLowerCase())?.[0];
}
