import { isRequestError, problemOf, RequestError } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import { StorageError } from '@holdfast/storage';

/** An error from applying a log entry. Retrying the entry on the same state will probably fail again. */
export class ApplyFailure extends RequestError {
  readonly index: LogIndex;

  constructor(index: LogIndex, cause: unknown) {
    const problem = `cannot apply log entry ${index}: ${problemOf(cause)}`;
    super({ code: 'CORRUPT', problem, hint: remedyFor(index) }, { cause });
    this.index = index;
  }
}

export function remedyFor(index: LogIndex): string {
  return `if the other members are running, replace this node. If every member stops at this entry, see what can be rescued from one of them with holdfast recover --data DIR --salvage --until ${index} --dry-run`;
}

/** Wraps an error in `ApplyFailure`. Storage errors and UPGRADE_REQUIRED keep their type, as they need other remedies. */
export function applyFailure(index: LogIndex, error: unknown): unknown {
  if (error instanceof StorageError) return error;
  if (!isRequestError(error) || error.failure.code !== 'UPGRADE_REQUIRED') return new ApplyFailure(index, error);
  const problem = `cannot apply log entry ${index}: ${error.failure.problem}`;
  return new RequestError({ ...error.failure, problem }, { cause: error });
}
