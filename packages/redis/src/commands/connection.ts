/** Commands about the connection itself. */

import type { Requester } from '@holdfast/frontend';
import type { ClientSession } from '../connection/client-session.ts';
import { DEFAULT_USER } from '../connection/login.ts';
import { isOnlyListening, NO_QUORUM } from '../connection/refusal.ts';
import { MapReply, ok, type Reply, ReplyError, Status } from '../protocol/reply.ts';
import { HELLO_VERSION } from '../protocol/version.ts';
import { readableKeys } from '../tracking/client-tracker.ts';
import { DATABASES_MAX } from '../values/ids.ts';
import { wrongArity } from './call.ts';
import type { ConnectionCommand } from './definition.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { requireInteger } from './numbers-in-text.ts';
import { requireDatabase } from './permissions.ts';

const pong = new Status('PONG');

function ping(session: ClientSession, args: readonly Buffer[]): Reply {
  if (args.length > 2) throw wrongArity('ping');
  if (isOnlyListening(session)) return ['pong', args[1] ?? ''];
  // A subscriber's PING succeeds even in an outage: it is a keepalive, and pub/sub needs no quorum.
  const health = session.subscriptions > 0 ? 'ready' : session.server.backend.health();
  if (health === 'no_quorum') throw new ReplyError(NO_QUORUM);
  if (health === 'not_ready') throw new ReplyError('LOADING this node is not ready');
  return args[1] ?? pong;
}

/** Parses and authorizes a database number, as in SELECT. */
export function databaseIn(requester: Requester, args: readonly Buffer[], at = 1): number {
  const database = requireInteger(args[at]);
  if (BigInt.asIntN(32, database) !== database) {
    throw new ReplyError('ERR value is out of range, value must between -2147483648 and 2147483647');
  }
  if (database < 0n || database >= BigInt(DATABASES_MAX)) throw new ReplyError('ERR DB index is out of range');
  requireDatabase(requester, String(args[0]).toLowerCase(), Number(database));
  return Number(database);
}

function select(session: ClientSession, args: readonly Buffer[]): Reply {
  session.database = databaseIn(session.requester, args);
  return ok;
}

async function auth(session: ClientSession, args: readonly Buffer[]): Promise<Reply> {
  await authenticate(session, ...loginIn(args));
  return ok;
}

export function loginIn(args: readonly Buffer[]): readonly [user: string, password: Buffer] {
  const [, first, second] = args;
  if (first === undefined || args.length > 3) throw new ReplyError(SYNTAX_ERROR);
  return second === undefined ? [DEFAULT_USER, first] : [String(first), second];
}

interface Greeting {
  readonly version: 2 | 3 | undefined;
  readonly login: readonly [user: string, password: Buffer] | undefined;
  readonly name: string | undefined;
}

export function greetingIn(args: readonly Buffer[]): Greeting {
  const requested = args[1] && requireInteger(args[1], 'ERR Protocol version is not an integer or out of range');
  if (requested !== undefined && requested !== 2n && requested !== 3n)
    throw new ReplyError('NOPROTO unsupported protocol version');
  let login: Greeting['login'];
  let name: string | undefined;
  for (let at = 2; at < args.length;) {
    const option = String(args[at]).toUpperCase();
    const [first, second] = [args[at + 1], args[at + 2]];
    if (option === 'AUTH' && first !== undefined && second !== undefined) {
      login = [String(first), second];
      at += 3;
    } else if (option === 'SETNAME' && first !== undefined) {
      name = nameIn(first);
      at += 2;
    } else throw new ReplyError(`ERR Syntax error in HELLO option '${String(args[at])}'`);
  }
  return { version: requested === undefined ? undefined : requested === 3n ? 3 : 2, login, name };
}

async function hello(session: ClientSession, args: readonly Buffer[]): Promise<Reply> {
  const { version = session.version, login, name } = greetingIn(args);
  if (login !== undefined) await authenticate(session, ...login);
  if (session.principal === undefined) {
    throw new ReplyError(
      'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time',
    );
  }
  if (name !== undefined) session.name = name;
  session.version = version;
  const fields = {
    server: 'redis',
    version: HELLO_VERSION,
    proto: version,
    id: session.id,
    mode: session.server.backend.clusterMode === undefined ? 'standalone' : 'cluster',
    role: 'master',
  };
  return new MapReply([...Object.entries(fields).flat(), 'modules', []]);
}

/** @throws {ReplyError} for a name that would corrupt CLIENT LIST */
export function nameIn(bytes: Buffer): string {
  const name = bytes.toString('latin1');
  if (/^[!-~]*$/.test(name)) return name;
  throw new ReplyError('ERR Client names cannot contain spaces, newlines or special characters.');
}

function quit(session: ClientSession): Reply {
  session.close();
  return ok;
}

function reset(session: ClientSession): Reply {
  session.transaction = undefined;
  session.watched.clear();
  session.unsubscribe();
  session.moving = undefined;
  session.replyMode.reset();
  session.isNoTouch = false;
  session.server.tracking.disable(session);
  session.database = 0;
  session.name = '';
  session.version = 2;
  session.login.reset();
  return new Status('RESET');
}

const echo: ConnectionCommand['run'] = (_, args) => args[1] ?? null;

const anyone = { kind: 'connection', access: 'monitor', allowsUnauthenticated: true } as const;

function authenticate(session: ClientSession, user: string, password: Uint8Array): Promise<void> {
  const before = readableKeys(session.principal);
  const nameBefore = session.principal?.name;
  return session.login.authenticate(user, password).finally(() => {
    session.server.channels.principalChanged(session);
    if (readableKeys(session.principal) !== before) session.tracker?.invalidateAll();
    // A principal's name normally identifies its access token. `root` is the exception: while that token is rotated, it
    // names both the old and the new secret.
    const name = session.principal?.name;
    const hasChanged = name !== undefined && (name !== nameBefore || name === 'root');
    return hasChanged ? session.server.cluster.onTokenChange(session) : undefined;
  });
}

export const connection: readonly ConnectionCommand[] = [
  { ...anyone, name: 'auth', arity: -2, isAlone: true, run: auth },
  { ...anyone, name: 'hello', arity: -1, isAlone: true, run: hello },
  { ...anyone, name: 'quit', arity: -1, inTransaction: 'unqueued', isForSubscribers: true, run: quit },
  { ...anyone, name: 'reset', arity: 1, inTransaction: 'unqueued', isForSubscribers: true, run: reset },
  { kind: 'connection', access: 'monitor', name: 'ping', arity: -1, isForSubscribers: true, run: ping },
  { kind: 'connection', access: 'monitor', name: 'echo', arity: 2, run: echo },
  { kind: 'connection', access: 'monitor', name: 'select', arity: 2, inTransaction: 'early', run: select },
];
