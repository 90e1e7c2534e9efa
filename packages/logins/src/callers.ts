/** The records of the request that sends a command. A command that requires them does nothing for a login that has ended. */
import type { Requester } from '@holdfast/frontend';
import { failAsRead, LoginFailure } from './failures.ts';

export interface RecordName {
  readonly id: string;
  readonly user: string;
}

export async function isRecorded(requester: Requester, { id, user }: RecordName): Promise<boolean> {
  return (await requester.meta(id).catch(failAsRead))?.user === user;
}

/**
 * Checks that the records exist with their users. The write that follows must require them again, because they can end meanwhile.
 * @throws {LoginFailure}
 */
export async function requireCallers(requester: Requester, callers: readonly RecordName[]): Promise<void> {
  const found = await Promise.all(callers.map((caller) => isRecorded(requester, caller)));
  if (found.includes(false)) throw new LoginFailure('no-login');
}
