import { type Failure, failureOf } from '@holdfast/protocol';
import { StorageError } from '@holdfast/storage';

/** Retryable, so the client tries another node. This node stops, and restarts if it can. */
const withoutEngine: Failure = { code: 'NOT_READY', problem: "this node's storage engine has failed" };

export function isEngineFailure(error: unknown): boolean {
  return error instanceof StorageError && error.code.startsWith('ENGINE_');
}

export function asFailure(error: unknown): Failure {
  return isEngineFailure(error) ? withoutEngine : failureOf(error);
}
