/** How Redis keys and values are stored as sessions, for tools that write them without the Redis port. */
export { ReplyError } from '../protocol/reply.ts';
export { databaseOf, databaseSign, databasesMax, fieldNameOf, idOf, keyOf } from './ids.ts';
export { encodeText } from './text-value.ts';
export { encodeField, encodeMember } from './value.ts';
