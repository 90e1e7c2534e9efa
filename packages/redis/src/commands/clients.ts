/** CLIENT, which inspects and manages connections. */

import type { ClientSession } from '../connection/client-session.ts';
import { nullList, ok, type Reply, ReplyError, VerbatimText } from '../protocol/reply.ts';
import { fitsArity, wrongArity } from './call.ts';
import { caching, redirectIdOf, tracking, trackingFlags, trackingInfo } from './client-tracking.ts';
import { nameIn } from './connection.ts';
import type { ConnectionCommand } from './definition.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { helpFor } from './help.ts';
import { integerIn, requireInteger } from './numbers-in-text.ts';
import { audit, maySeeClient } from './permissions.ts';

type Subcommand = (session: ClientSession, args: readonly Buffer[]) => Reply;

const subcommands: Readonly<Record<string, readonly [arity: number, run: Subcommand]>> = {
  id: [2, ({ id }) => id],
  getname: [2, ({ name }) => (name === '' ? null : name)],
  setname: [3, setName],
  setinfo: [4, setInfo],
  info: [2, (session) => new VerbatimText(`${lineOf(session)}\n`)],
  list: [-2, list],
  kill: [-3, kill],
  unblock: [-3, unblock],
  tracking: [-3, tracking],
  caching: [3, caching],
  getredir: [2, redirectIdOf],
  trackinginfo: [2, trackingInfo],
  maint_notifications: [-3, setMaintNotifications],
  // CLIENT CAPA REDIRECT has no effect, because every node accepts writes.
  capa: [-3, () => ok],
  reply: [3, setReplyMode],
  'no-evict': [3, setNoEvict],
  'no-touch': [3, setNoTouch],
};

const subcommandNames = Object.keys(subcommands).map((name) => name.toUpperCase());

function client(session: ClientSession, args: readonly Buffer[]): Reply | Promise<Reply> {
  const name = String(args[1]).toLowerCase();
  const found = Object.hasOwn(subcommands, name) ? subcommands[name] : undefined;
  if (found === undefined) return helpFor(args, subcommandNames);
  const [arity, run] = found;
  if (!fitsArity(arity, args)) throw wrongArity(`client|${name}`);
  return run(session, args);
}

function setName(session: ClientSession, args: readonly Buffer[]): Reply {
  session.name = nameIn(args[2] ?? Buffer.alloc(0));
  return ok;
}

function setInfo(session: ClientSession, args: readonly Buffer[]): Reply {
  const field = String(args[2]).toLowerCase();
  const value = args[3]?.toString('latin1') ?? '';
  if (!/^[!-~]*$/.test(value)) {
    throw new ReplyError(`ERR ${field} cannot contain spaces, newlines or special characters.`);
  }
  if (field === 'lib-name') session.libraryName = value;
  else if (field === 'lib-ver') session.libraryVersion = value;
  else throw new ReplyError(`ERR Unrecognized option '${String(args[2])}'`);
  return ok;
}

function setReplyMode({ replyMode }: ClientSession, args: readonly Buffer[]): Reply {
  replyMode.set(choiceIn(args, ['on', 'off', 'skip']));
  return ok;
}

/** CLIENT NO-EVICT has no effect: any token may send it, and must not exempt its client from the memory budget. */
function setNoEvict(_: ClientSession, args: readonly Buffer[]): Reply {
  choiceIn(args, ['on', 'off']);
  return ok;
}

function setNoTouch(session: ClientSession, args: readonly Buffer[]): Reply {
  session.isNoTouch = choiceIn(args, ['on', 'off']) === 'on';
  return ok;
}

function choiceIn<Choice extends string>(args: readonly Buffer[], choices: readonly Choice[]): Choice {
  const given = String(args[2]).toLowerCase();
  const choice = choices.find((each) => each === given);
  if (choice === undefined) throw new ReplyError(SYNTAX_ERROR);
  return choice;
}

function setMaintNotifications(session: ClientSession, args: readonly Buffer[]): Reply {
  const words = args.slice(2).join(' ').toLowerCase();
  if (!/^(off|on( moving-endpoint-type (none|(in|ex)ternal-(ip|fqdn)))?)$/.test(words))
    throw new ReplyError(SYNTAX_ERROR);
  session.moving = words === 'off' ? undefined : { wantsAddress: !words.endsWith('none'), database: session.database };
  return ok;
}

function typeOf({ subscriptions }: ClientSession): string {
  return subscriptions > 0 ? 'pubsub' : 'normal';
}

/** In seconds. */
function ageOf({ createdMs }: ClientSession): number {
  return Math.floor((performance.now() - createdMs) / 1_000);
}

function userOf({ principal }: ClientSession): string {
  return principal === undefined || principal.role === 'root' ? 'default' : principal.name;
}

function list({ server, requester }: ClientSession, args: readonly Buffer[]): Reply {
  const option = String(args[2]).toUpperCase();
  const given = args.slice(3).map(String);
  let sessions = [...server.sessions.values()].filter(({ principal }) => maySeeClient(requester.principal, principal));
  if (args.length > 2) {
    if (option === 'ID' && given.length > 0) sessions = sessions.filter(({ id }) => given.includes(String(id)));
    else if (option !== 'TYPE' || given.length !== 1) throw new ReplyError(SYNTAX_ERROR);
    else sessions = sessions.filter((each) => typeOf(each) === given[0]?.toLowerCase());
  }
  return new VerbatimText(sessions.map((session) => `${lineOf(session)}\n`).join(''));
}

function lineOf(session: ClientSession): string {
  const fields = {
    id: session.id,
    addr: session.address,
    laddr: session.localAddress,
    name: session.name,
    age: ageOf(session),
    idle: Math.floor(session.idleMs / 1_000),
    flags:
      `${session.subscriptions > 0 ? 'P' : ''}${session.waiter?.isBlocked ? 'b' : ''}${session.transaction === undefined ? '' : 'x'}${trackingFlags(session)}${session.isNoTouch ? 'T' : ''}` ||
      'N',
    db: session.database,
    sub: session.server.channels.named.of(session).size,
    psub: session.server.channels.patterns.of(session).size,
    ssub: session.server.channels.shard.of(session).size,
    multi: session.transaction === undefined ? -1 : 0,
    watch: session.watched.size,
    qbuf: session.inputBytes,
    omem: session.outputBytes,
    'tot-mem': session.bufferBytes,
    cmd: session.lastCommand,
    user: userOf(session),
    redir: redirectIdOf(session),
    'lib-name': session.libraryName,
    'lib-ver': session.libraryVersion,
    resp: session.version,
  };
  return Object.entries(fields)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}

/** CLIENT KILL takes either an address, or filters that must all match. */
function kill(session: ClientSession, args: readonly Buffer[]): Reply {
  const sessions = [...session.server.sessions.values()];
  if (args.length === 3) {
    const found = sessions.find(({ address }) => address === String(args[2]));
    if (found === undefined) throw new ReplyError('ERR No such client');
    end(found, session);
    return ok;
  }
  if (args.length % 2 === 1) throw new ReplyError(SYNTAX_ERROR);
  let isSkipped = true;
  let killed = sessions;
  for (let at = 2; at < args.length; at += 2) {
    const [filter, value] = [String(args[at]).toUpperCase(), args[at + 1] ?? Buffer.alloc(0)];
    const text = String(value).toLowerCase();
    if (filter === 'SKIPME' && (text === 'yes' || text === 'no')) isSkipped = text === 'yes';
    else if (filter === 'ID' && integerIn(value) !== undefined) killed = killed.filter(({ id }) => String(id) === text);
    else if (filter === 'ADDR') killed = killed.filter(({ address }) => address === text);
    else if (filter === 'LADDR') killed = killed.filter(({ localAddress }) => localAddress === text);
    else if (filter === 'TYPE') killed = killed.filter((each) => typeOf(each) === text);
    else if (filter === 'USER') killed = killed.filter((each) => userOf(each) === String(value));
    else if (filter === 'MAXAGE') killed = olderThan(value, killed);
    else throw new ReplyError(SYNTAX_ERROR);
  }
  const others = killed.filter((each) => !isSkipped || each !== session);
  for (const each of others) end(each, session);
  return others.length;
}

function olderThan(maxAge: Buffer, sessions: readonly ClientSession[]): ClientSession[] {
  const seconds = integerIn(maxAge);
  if (seconds === undefined) throw new ReplyError('ERR maxage is not an integer or out of range');
  if (seconds <= 0) throw new ReplyError('ERR maxage should be greater than 0');
  return sessions.filter((session) => ageOf(session) >= seconds);
}

/** A client that kills its own connection gets the reply first. */
function end(ended: ClientSession, session: ClientSession): void {
  audit(session.requester, 'client|kill', `client=${ended.address}`);
  if (ended === session) ended.close();
  else ended.destroy();
}

function unblock({ server, requester }: ClientSession, args: readonly Buffer[]): Reply {
  if (args.length > 4) throw new ReplyError(SYNTAX_ERROR);
  const reason = String(args[3] ?? 'timeout').toLowerCase();
  if (reason !== 'timeout' && reason !== 'error') {
    throw new ReplyError('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
  }
  const blocked = server.sessions.get(Number(requireInteger(args[2])));
  // A blocking command counts as blocked even during the first check of its keys, which is instantaneous in Redis.
  if (blocked?.waiter === undefined) return 0;
  audit(requester, 'client|unblock', `client=${blocked.address}`);
  blocked.waiter.unblock(
    reason === 'error' ? new ReplyError('UNBLOCKED client unblocked via CLIENT UNBLOCK') : nullList,
  );
  return 1;
}

export const clients: readonly ConnectionCommand[] = [
  {
    kind: 'connection',
    name: 'client',
    access: 'monitor',
    subcommandAccess: new Map([
      ['tracking', 'read'],
      ['kill', 'admin'],
      ['unblock', 'admin'],
    ]),
    arity: -2,
    isImmediate: (args) => /^(caching|reply)$/i.test(String(args[1])),
    run: client,
  },
];
