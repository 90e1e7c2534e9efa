/** Encodes the cached replies of the deduplication table. */
import {
  type CommandType,
  cachedBytesOf,
  decodeFailure,
  decodeResponse,
  encodeFailure,
  encodeResponse,
  type Failure,
  isQueryCode,
  legacyLimits,
  operationCodes,
  operationOf,
  unsupportedFormat,
} from '@holdfast/protocol';
import type { PackWriter } from '../pack-writer.ts';
import type { Reply } from '../types.ts';

/** The code that stands for a failure: no operation has it. */
export const FAILURE_CODE = 0;

/** Stands for an applied write whose reply is no longer kept. It is encoded as a failure with an empty body. */
export const droppedReply: Reply = {
  ok: false,
  failure: { code: 'RESULT_DROPPED', problem: 'the write was applied, but its result is no longer available' },
};
const noBody = new Uint8Array(0);

export function writeReply(to: PackWriter, reply: Reply): void {
  if (!reply.ok) {
    to.integer(FAILURE_CODE);
    to.binary(reply === droppedReply ? noBody : encodeFailure(withShortId(reply.failure)));
    return;
  }
  const { operation, answer } = reply;
  to.integer(operationCodes[operation]);
  // The cast is safe: each command returns the result type of its own operation.
  to.binary(encodeResponse(operation, answer as never));
}

/**
 * Data in the result is a view on `body`.
 * @throws {RequestError} UPGRADE_REQUIRED, VALIDATION
 */
export function decodeReply(code: number, body: Uint8Array): Reply {
  if (code === FAILURE_CODE) return body.length === 0 ? droppedReply : { ok: false, failure: decodeFailure(body) };
  const operation = operationOf(code) as CommandType | undefined;
  if (operation === undefined || isQueryCode(code)) {
    throw unsupportedFormat(`a cached reply has unknown operation code ${code}`);
  }
  return { ok: true, operation, answer: decodeResponse(operation, body) };
}

/** The size estimate by which state machine version 3 limits cached replies. */
export function largeBytesOf(reply: Reply): number {
  return reply.ok ? cachedBytesOf(reply.operation, reply.answer) : 0;
}

/** Truncates a long session ID to keep the cached failure small. The retrying client knows the full ID. */
function withShortId(failure: Failure): Failure {
  if (!('id' in failure) || failure.id.length <= legacyLimits.idBytesMax) return failure;
  return { ...failure, id: `${failure.id.slice(0, legacyLimits.idBytesMax).toWellFormed()}…` };
}
