import { endCauses } from '@holdfast/protocol';
import { boolean, integer, is, listOf, object, orNull, text, time } from '../openapi/schema.ts';

const item = object({
  endedAt: is(time, 'When the session ended'),
  cause: is(text, `Why it ended. Later releases may add to these values: ${endCauses.join(', ')}`),
  by: is(orNull(text), 'Name of the token that ended it; null if none did, or if that is unknown'),
  reason: is(orNull(text), 'The text that the holder of that token gave, which nothing verifies'),
  description: is(text, 'The cause, the token and the reason as an English phrase'),
  user: is(orNull(text), "The session's user; null for a restore"),
  device: is(orNull(text), "The label in the session's tag `device:LABEL`"),
  addresses: is(listOf(text), "The addresses in the session's tags `address:IP`, the newest first"),
  db: is(orNull(integer), 'Redis database of the session; null for a restore'),
  application: is(orNull(text), "Prefix of a login record's application, with any tenant and guard"),
  createdAt: is(orNull(time), 'When the session was created; null for a restore'),
  lastAccessedAt: is(orNull(time), 'When the session was last used; null for a restore'),
});

export const historySchema = object({
  user: is(orNull(text), 'The requested user; null for all users'),
  enabled: is(boolean, 'Whether the node keeps a history'),
  completeSince: is(orNull(time), 'No session that ended at or after this time is missing; null unless `enabled`'),
  'complete?': is(boolean, 'With `since`, whether the history reaches back to that time'),
  items: is(listOf(item), 'Ended sessions and restores, newest first'),
  cursor: orNull(text),
});
