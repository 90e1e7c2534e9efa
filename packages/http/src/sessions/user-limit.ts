import { invalid, type UserLimit } from '@holdfast/protocol';

/** @throws {RequestError} VALIDATION if `whenFull` or a prefix is given without a limit */
export function userLimitOf(
  sessions: number | undefined,
  whenFull: UserLimit['whenFull'] | undefined,
  prefix: string | undefined,
): { readonly userLimit?: UserLimit } {
  if (sessions !== undefined)
    return { userLimit: { sessions, whenFull: whenFull ?? 'reject', ...(prefix !== undefined && { prefix }) } };
  if (whenFull === undefined && prefix === undefined) return {};
  throw invalid(
    `${whenFull === undefined ? 'userLimitPrefix' : 'whenFull'} requires userLimit`,
    'set userLimit to the maximum number of sessions for the user',
  );
}
