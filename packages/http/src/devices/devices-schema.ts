import { boolean, integer, is, listOf, object, orNull, text, time } from '../openapi/schema.ts';

const item = object({
  name: is(text, 'Identifies the row, to end it. It is no credential, and stays valid if the session gets a new id'),
  kind: is(text, '`device`, `impersonation`, `token` or `transition` for a login record, and otherwise `session`'),
  state: is(orNull(text), '`pending` or `machine` for logins that do not count as a device'),
  count: is(integer, 'Number of sessions in the row. The other fields describe the newest'),
  device: is(orNull(text), "The label in the session's tag `device:LABEL`"),
  db: is(integer, 'Redis database of the session'),
  application: is(orNull(text), "Prefix of a login record's application, with any tenant and guard"),
  agent: is(orNull(text), 'The `User-Agent` header of the login'),
  address: is(orNull(text), 'The address of the login'),
  addresses: is(listOf(text), 'The last addresses from which it was used, newest first'),
  createdAt: time,
  lastAccessedAt: time,
  expiresAt: orNull(time),
  'id?': is(text, 'Session id; omitted for a helpdesk'),
});

const application = object({
  db: is(integer, 'Redis database of its keys'),
  prefix: is(text, 'The start that its keys share'),
  guards: is(listOf(text), 'The values of `application` in its rows'),
  sessionPrefixes: is(listOf(text), 'The key prefixes of its sessions that are no login records; empty for a helpdesk'),
});

export const devicesSchema = object({
  user: text,
  items: is(listOf(item), 'The most recently used comes first'),
  complete: is(boolean, 'False if the user has more sessions than the 1,000 that the rows cover'),
  applications: is(
    listOf(application),
    "The applications, tenants and kinds of users of the user's own logins. The user can be a different person in each",
  ),
  similarUsers: is(
    listOf(text),
    'Users with sessions whose names differ only in letter case, white space or Unicode form',
  ),
});
