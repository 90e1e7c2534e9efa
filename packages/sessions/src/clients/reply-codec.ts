/** Kept replies as bytes: operation code and body inside the dedupe table's values. */
import {
  type CommandType,
  decodeAnswer,
  decodeFailure,
  encodeAnswer,
  encodeFailure,
  type Failure,
  isQueryCode,
  keptBytesOf,
  legacyLimits,
  operationCodes,
  operationOf,
  unsupportedFormat,
} from '@holdfast/protocol';
import type { PackWriter } from '../pack-writer.ts';
import type { Reply } from '../types.ts';

/** The code that stands for a failure: no operation has it. */
export const failureCode = 0;

/** Stands for an applied write whose reply is no longer kept. It is encoded as a failure with an empty body. */
export const droppedReply: Reply = {
  ok: false,
  failure: { code: 'RESULT_DROPPED', problem: 'the write was applied, but its result is no longer available' },
};
const noBody = new Uint8Array(0);

/** Writes two values. */
export function writeReply(to: PackWriter, reply: Reply): void {
  if (!reply.ok) {
    to.integer(failureCode);
    to.binary(reply === droppedReply ? noBody : encodeFailure(withShortId(reply.failure)));
    return;
  }
  const { operation, answer } = reply;
  to.integer(operationCodes[operation]);
  // The machine made the answer for this operation: see the `run` functions.
  to.binary(encodeAnswer(operation, answer as never));
}

/**
 * Data in the answer is a view on `body`.
 * @throws {RequestError} UPGRADE_REQUIRED, VALIDATION
 */
export function decodeReply(code: number, body: Uint8Array): Reply {
  if (code === failureCode) return body.length === 0 ? droppedReply : { ok: false, failure: decodeFailure(body) };
  const operation = operationOf(code) as CommandType | undefined;
  if (operation === undefined || isQueryCode(code)) {
    throw unsupportedFormat(`a cached reply has unknown operation code ${code}`);
  }
  return { ok: true, operation, answer: decodeAnswer(operation, body) };
}

/** The estimate by which version 3 limits replies. */
export function largeBytesOf(reply: Reply): number {
  return reply.ok ? keptBytesOf(reply.operation, reply.answer) : 0;
}

/** Keeps failures small. Whoever retries knows the full id. */
function withShortId(failure: Failure): Failure {
  if (!('id' in failure) || failure.id.length <= legacyLimits.idBytesMax) return failure;
  return { ...failure, id: `${failure.id.slice(0, legacyLimits.idBytesMax).toWellFormed()}…` };
}
