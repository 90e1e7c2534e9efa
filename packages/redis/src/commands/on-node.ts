/** How a proxy runs the commands whose state only nodes have. */
import type { Requester } from '@holdfast/frontend';
import type { Answers, ListItem } from '@holdfast/protocol';
import type { ClientSession } from '../connection/client-session.ts';
import { readRemotely } from '../execution/dispatcher.ts';
import { EncodedReply, ReplyError } from '../protocol/reply.ts';
import { databaseOf, keyOf } from '../values/ids.ts';
import { Call, type KeyCommand } from './call.ts';
import { keys } from './keys.ts';

/** Runs INFO, PUBSUB or SCRIPT on a node. @throws {ReplyError} if that is the node's reply */
export async function callOnNode(
  { requester, version }: Pick<ClientSession, 'requester' | 'version'>,
  args: readonly (Buffer | string)[],
): Promise<EncodedReply> {
  const query = { type: 'redis-call', version, args: args.map((arg) => Buffer.from(arg)) } as const;
  const { reply } = await requester.request<Answers['redis-call']>(query);
  const bytes = Buffer.from(reply);
  if (bytes[0] === '-'.charCodeAt(0)) throw new ReplyError(bytes.toString('utf8', 1, bytes.length - 2));
  return new EncodedReply(bytes);
}

/** The lines of a reply, with their type signs. */
export function linesOf({ bytes }: EncodedReply): string[] {
  return Buffer.from(bytes).toString().split('\r\n');
}

/** The replies of TYPE for listed sessions. A session that is no Redis key has none. */
export async function readTypesRemotely(
  requester: Requester,
  items: readonly ListItem[],
): Promise<(string | undefined)[]> {
  const command = keys.find(({ name }) => name === 'type') as KeyCommand;
  const calls = items.map(({ id }) => {
    const database = databaseOf(id);
    const key = keyOf(database, id);
    return key && new Call(requester, command, [Buffer.from(command.name), key], [id], database);
  });
  const unit = { calls: calls.filter((call) => call !== undefined), watched: [], version: 2 } as const;
  const replies = (await readRemotely(requester, [unit]))[0]?.reply;
  if (!Array.isArray(replies)) throw replies;
  let next = 0;
  return calls.map((call) => call && linesOf(replies[next++])[0]?.slice(1));
}
