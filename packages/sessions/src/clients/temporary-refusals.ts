import type { FailureCode } from '@holdfast/protocol';
import type { Reply } from '../types.ts';

/**
 * From version 4, the client table does not keep these refusals. That makes the list part of the replicated state machine:
 * a change needs a new version, whatever becomes of the clients' retry rules.
 */
const temporaryCodes: readonly FailureCode[] = [
  'UNREACHABLE',
  'NO_QUORUM',
  'NOT_READY',
  'OVERLOADED',
  'TIMEOUT',
  'OUTCOME_UNKNOWN',
];

export function isTemporaryRefusal(reply: Reply | undefined): boolean {
  return reply?.ok === false && temporaryCodes.includes(reply.failure.code);
}
