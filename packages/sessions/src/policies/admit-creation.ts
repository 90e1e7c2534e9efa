import { RequestError, staysDeleted } from '@holdfast/protocol';
import type { Context } from '../commands/context.ts';

/**
 * Decides whether a command may create a session. Every command that creates one must ask, except a restore.
 * @param isConditional the command itself requires the session to be missing
 * @returns false if the write is dropped, and must report success without storing anything
 * @throws {RequestError} VALIDATION for a conditional write, with nothing changed
 */
export function admitCreation(context: Context, id: string, idHash: number, isConditional: boolean): boolean {
  const { changes, guards } = context;
  const policy = changes.policyKeepingDeleted(id, idHash);
  if (policy === undefined) return true;
  if (isConditional || guards?.some((guard) => guard.id === id)) throw new RequestError(staysDeleted(policy.settings));
  changes.drop(id, idHash);
  return false;
}
