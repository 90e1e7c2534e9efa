/** The valid reasons for a node to stop by itself. Any other exit fails the simulation. */
import { isRetryable, RequestError } from '@holdfast/protocol';
import { StorageError } from '@holdfast/storage';
import { Violation } from '../invariants/violation.ts';

const diskErrors: ReadonlySet<string> = new Set(['LOG_FAILED', 'NO_SPACE', 'IO', 'ENGINE_FAILED', 'ENGINE_FULL']);
/** Matches the refusal of a join because an earlier node with the same name or address still seems to be running. */
const predecessorSeemsAlivePattern = /is already named|is already running at that address/;

export interface ExitCircumstances {
  /** A disk operation has failed during this process. */
  readonly hasDiskRefused: boolean;
  /** A fault has damaged the node's files or storage engine, or rolled its disk back to an old copy. */
  readonly wasTampered: boolean;
  readonly isRemoved: boolean;
  /** The node has not been a member since its disk was emptied. */
  readonly isJoining: boolean;
  /** An earlier node has run on this machine, or the machine's address was reassigned. */
  readonly hasPredecessor: boolean;
}

/** Returns a violation unless the circumstances justify the node's exit. */
export function judgeExit(who: string, error: unknown, circumstances: ExitCircumstances): Violation | undefined {
  const causes = causesOf(error);
  // A violation that is thrown while an entry is applied arrives wrapped in another error.
  const violation = causes.find((cause) => cause instanceof Violation);
  if (violation !== undefined || isJustified(causes, circumstances)) return violation;
  const problem = causes.map((cause) => cause.stack ?? cause.message).join('\ncaused by ');
  return new Violation('a node stops only for its disk', `${who} stopped, and its disk gave no cause: ${problem}`);
}

function isJustified(causes: readonly Error[], circumstances: ExitCircumstances): boolean {
  const { hasDiskRefused, wasTampered, isRemoved, isJoining, hasPredecessor } = circumstances;
  const [error] = causes;
  if (hasDiskRefused && causes.some((cause) => cause instanceof StorageError && diskErrors.has(cause.code)))
    return true;
  if (!(error instanceof RequestError)) return false;
  if (error.code === 'NOT_AUTHORISED') return isRemoved && error.message.includes('was removed');
  if (error.code === 'CORRUPT') return wasTampered;
  if (error.code === 'VALIDATION')
    return isJoining && hasPredecessor && predecessorSeemsAlivePattern.test(error.message);
  return isJoining && isRetryable(error.failure);
}

function causesOf(error: unknown): Error[] {
  if (!(error instanceof Error)) return [new Error(String(error))];
  return error.cause === undefined ? [error] : [error, ...causesOf(error.cause)];
}
