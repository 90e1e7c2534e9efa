/** The options that limit the number of a user's sessions. */
import { limits, type UserLimit } from '@holdfast/protocol';
import type { Command } from 'commander';
import { definedOf, integerOption, usageError } from './parse.ts';

export interface UserLimitOptions {
  readonly userLimit?: number;
  readonly userLimitPrefix?: string;
  readonly dropOldest?: true;
}

export function withUserLimitOptions(command: Command): Command {
  return command
    .option(
      '--user-limit <n>',
      'maximum number of sessions for the user, including this one',
      integerOption('--user-limit', 1, limits.sessionsPerUserMax),
    )
    .option('--user-limit-prefix <prefix>', 'apply the limit only to sessions whose ids start with this prefix')
    .option('--drop-oldest', 'at the limit, delete the oldest session of the user instead of refusing this one');
}

export function userLimitOf({
  userLimit,
  userLimitPrefix: prefix,
  dropOldest,
}: UserLimitOptions): UserLimit | undefined {
  if (userLimit !== undefined)
    return { sessions: userLimit, whenFull: dropOldest ? 'drop-oldest' : 'reject', ...definedOf({ prefix }) };
  if (!dropOldest && prefix === undefined) return undefined;
  const option = dropOldest ? '--drop-oldest' : '--user-limit-prefix';
  throw usageError(`${option} requires --user-limit`, 'set the maximum number of sessions with --user-limit N');
}
