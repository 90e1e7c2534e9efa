import { invalid, type UserLimit } from '@holdfast/protocol';

/** @throws {RequestError} VALIDATION if `whenFull` is given without a limit */
export function userLimitOf(
  sessions: number | undefined,
  whenFull: UserLimit['whenFull'] | undefined,
): { readonly userLimit?: UserLimit } {
  if (sessions !== undefined) return { userLimit: { sessions, whenFull: whenFull ?? 'reject' } };
  if (whenFull === undefined) return {};
  throw invalid('whenFull requires userLimit', 'set userLimit to the maximum number of sessions for the user');
}
