import type { FailureCode } from '@holdfast/protocol';
import type { StopReason } from './io.ts';

/** These exit codes are documented, and must never be renumbered. */
export const exitCodes = {
  ok: 0,
  unexpected: 1,
  usage: 2,
  notFound: 3,
  conflict: 4,
  unreachable: 5,
  notReady: 6,
  notAuthorised: 7,
  timeout: 8,
  corrupt: 9,
  needsAttention: 10,
  hungUp: 129,
  interrupted: 130,
  terminated: 143,
} as const;

export const EXIT_CODES_TEXT = `Exit codes:
  0 ok   1 unexpected   2 usage or validation   3 not found   4 conflict   5 no node answered
  6 no quorum, not ready or no space   7 not authorised   8 timeout, outcome unknown   9 corrupt
  10 warnings (doctor, delete, --strict), key skipped, merge declined, token revoked
  129 terminal closed   130 interrupted   143 terminated`;

/** The `Record` type makes a missing failure code a compile error. */
export const exitCodeByFailure: Record<FailureCode, number> = {
  VALIDATION: exitCodes.usage,
  TOO_LARGE: exitCodes.usage,
  NOT_FOUND: exitCodes.notFound,
  CONFLICT: exitCodes.conflict,
  USER_LIMIT: exitCodes.conflict,
  QUOTA_EXCEEDED: exitCodes.conflict,
  COMPACTED: exitCodes.unexpected,
  BACKUP_GAP: exitCodes.unexpected,
  UNREACHABLE: exitCodes.unreachable,
  NO_QUORUM: exitCodes.notReady,
  NOT_READY: exitCodes.notReady,
  OVERLOADED: exitCodes.notReady,
  NO_SPACE: exitCodes.notReady,
  NOT_AUTHORISED: exitCodes.notAuthorised,
  FORBIDDEN: exitCodes.notAuthorised,
  TIMEOUT: exitCodes.timeout,
  OUTCOME_UNKNOWN: exitCodes.timeout,
  // A usage error: it occurs only when a command is repeated with an expired --request-id. The repeat wrote nothing.
  CLIENT_EXPIRED: exitCodes.usage,
  RESULT_DROPPED: exitCodes.unexpected,
  WRONG_CLUSTER: exitCodes.usage,
  UPGRADE_REQUIRED: exitCodes.unexpected,
  CORRUPT: exitCodes.corrupt,
  NOT_SUPPORTED: exitCodes.unexpected,
  INTERNAL: exitCodes.unexpected,
};

/** Thrown to exit with a given code after the command has printed its own result. */
export class ExitWith extends Error {
  override readonly name = 'ExitWith';
  readonly exitCode: number;
  constructor(exitCode: number) {
    super(`exit ${exitCode}`);
    this.exitCode = exitCode;
  }
}

/**
 * Sets the exit code of a long-running command after its shutdown. Ctrl-C and a closed terminal count as interruptions.
 * A stop by a service manager or the parent process is a success.
 */
export function exitAfter(reason: StopReason): void {
  if (reason === 'SIGINT') throw new ExitWith(exitCodes.interrupted);
  if (reason === 'SIGHUP') throw new ExitWith(exitCodes.hungUp);
}

/** Avoids `instanceof ExitWith`, because a test runner may load this module twice. */
export function isExitWith(error: unknown): error is ExitWith {
  return error instanceof Error && error.name === 'ExitWith' && 'exitCode' in error;
}
