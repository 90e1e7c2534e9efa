/** The requests for policies and users, with errors that make sense during an upgrade. */
import { failureOf, isRequestError, type PolicyInfo, RequestError, reasonOf } from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';

/** In order of precedence. */
export async function listPolicies(client: SessionClient): Promise<readonly PolicyInfo[]> {
  try {
    return (await client.execute<'list-policies'>({ type: 'list-policies' })).items;
  } catch (error) {
    // A node of an earlier release does not know the query, and its cluster can have no policies.
    if (isRequestError(error) && error.code === 'NOT_SUPPORTED') return [];
    throw error;
  }
}

/** Completes the advice of a cluster that is not upgraded. An older node's error names only the unknown operation code. */
export function failWithRelease(error: unknown): never {
  const failure = failureOf(error);
  if (failure.code !== 'NOT_SUPPORTED') throw error;
  const isOlder = reasonOf(failure) === 'unknown-operation';
  const cause = isOlder ? 'this needs release 0.9.0 or later: upgrade every member first' : failure.problem;
  throw new RequestError(
    { code: 'NOT_SUPPORTED', problem: `${cause}, and remove any --hold-upgrade` },
    { cause: error },
  );
}
