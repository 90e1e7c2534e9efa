import { RequestError } from '@holdfast/protocol';
import { StorageError } from '@holdfast/storage';
import type { Mutation } from './mutate.ts';

/** A fuzz target: a reader of stored bytes, with valid files to mutate. List new targets in `readers.ts`. */
export interface FuzzReader {
  readonly name: string;
  /** The valid files, by path. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /**
   * Reads mutated files with the product's code, and passes on its errors. Resolves to a description of any wrong data
   * that was accepted.
   */
  attempt(files: ReadonlyMap<string, Uint8Array>, mutation: Mutation): Promise<string | undefined>;
}

/** Whether the error is a deliberate rejection rather than a bug. */
export function isNamedFailure(error: unknown): error is StorageError | RequestError {
  const isNamed = error instanceof StorageError || error instanceof RequestError;
  return isNamed && error.code !== 'INTERNAL';
}
