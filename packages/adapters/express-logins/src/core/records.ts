/** The keys and commands of docs/reference/login-records.md. Nothing here knows Express. */
import { hash, randomBytes } from 'node:crypto';
import { type Send, sendThrough, sendTo } from './connection.ts';
import { type Device, deviceOf, type Row } from './devices.ts';
import { misconfigured } from './errors.ts';
import { type LoginsApiOptions, userIdOf } from './options.ts';
import { standIn } from './stand-in.ts';

type Options = Pick<LoginsApiOptions, 'url' | 'client' | 'prefix' | 'log'> & {
  readonly addresses?: boolean | undefined;
};

/** What a session must keep to find its record. A login from before the package has no secret. */
export interface Login {
  readonly user: string;
  readonly secret?: string;
  readonly isImpersonation?: boolean;
  /** The address with which the record was created. */
  readonly address?: string;
  /** When its latest impersonation began, the browser also had this secret in the cookie for "remember me". */
  readonly isRemembered?: boolean;
}

type WithSecret = Login & { readonly secret: string };

interface NewLogin {
  readonly user: string;
  readonly kind: 'browser' | 'machine' | 'impersonation' | 'token';
  /** A token's name. */
  readonly name?: string;
  readonly limit?: number | undefined;
  readonly ttlMs: number;
  /** In seconds. */
  readonly lifetime: number | undefined;
  readonly agent: string | null | undefined;
  readonly address: string | null | undefined;
  /** The record is created only if these logins exist. */
  readonly callers?: readonly Login[];
}

/** A use counts as the device's access, and makes a pending login a device. A look changes nothing. */
export type CheckKind = 'use' | 'use, keeping the expiry' | 'look';

const HEADER_LENGTH_MAX = 256;
/** A check skips its write until the expiry would move by 1%. */
const TTL_MARGIN = 1.02;
const TRANSITION_BATCH = 100;
/** Begins a token's secret, which is all that an application keeps of a token. */
const TOKEN_MARK = 'k.';

const newSecret = (isToken: boolean): string => (isToken ? TOKEN_MARK : '') + randomBytes(24).toString('base64url');
const isToken = ({ secret = '' }: Login): boolean => secret.startsWith(TOKEN_MARK);
const withMargin = (ttlMs: number): string => `${Math.ceil(ttlMs * TTL_MARGIN)}`;

/** Node.js decodes a header as Latin-1, but browsers send UTF-8. */
function cleaned(given: string | null | undefined): string {
  const header = given ?? '';
  if (/^[ -~]*$/.test(header)) return header.slice(0, HEADER_LENGTH_MAX);
  const text = Buffer.from(header.slice(0, 4 * HEADER_LENGTH_MAX), 'latin1').toString();
  return [...text.replaceAll(/[\p{Cc}\ufffd]/gu, '')].slice(0, HEADER_LENGTH_MAX).join('');
}

/** A page needs its login's ID several times. */
const ids = new WeakMap<Login, string>();

export function idOf(login: Login): string {
  const letter = login.secret === undefined ? 't' : isToken(login) ? 'k' : login.isImpersonation ? 'i' : 'd';
  const id = ids.get(login) ?? letter + hash('sha256', login.secret ?? login.user).slice(0, 31);
  ids.set(login, id);
  return id;
}

function senderFor({ url = '', client, log = console.warn }: Options, closed: AbortSignal, hasSessions: boolean): Send {
  if (client !== undefined) return sendThrough(client);
  if (url !== 'memory://') return sendTo(url, closed);
  const { NODE_ENV } = process.env;
  if (NODE_ENV === 'production') throw misconfigured("memory:// protects nothing in production. Use the proxy's URL.");
  if (NODE_ENV !== 'test')
    log('Holdfast logins: memory:// is for tests and development. Other processes see no logout.');
  return standIn(hasSessions);
}

export class Records {
  readonly send: Send;
  /** Begins the keys of all records. */
  readonly prefix: string;
  readonly #options: Options;
  readonly #closing = new AbortController();

  /** @param hasSessions the secrets come from sessions, which outlive the stand-in's records */
  constructor(options: Options, hasSessions = false) {
    this.send = senderFor(options, this.#closing.signal, hasSessions);
    this.prefix = `${options.prefix}login:`;
    this.#options = options;
  }

  close(): void {
    this.#closing.abort(misconfigured('this call came after close().'));
  }

  async create({ user, kind, name, limit, ttlMs, lifetime, callers = [], ...request }: NewLogin): Promise<WithSecret> {
    const address = this.addressToSend(request.address);
    const login = {
      user,
      secret: newSecret(kind === 'token'),
      ...(kind === 'impersonation' && { isImpersonation: true }),
      ...(address && { address }),
    };
    const details = { agent: cleaned(request.agent), address };
    const words = ['SESSION.CREATE', this.keyOf(login), user, JSON.stringify(details), 'PX', withMargin(ttlMs)];
    if (lifetime !== undefined) words.push('LIFETIME', `${lifetime * 1_000}`);
    if (limit !== undefined) words.push('LIMIT', `${limit}`, 'PREFIX', `${this.prefix}d`);
    words.push(...(name === undefined ? ['AGENT', details.agent] : ['DEVICE', name]));
    if (address) words.push('ADDRESS', address);
    if (kind === 'browser' || kind === 'machine') words.push(kind === 'machine' ? 'MACHINE' : 'PENDING');
    await this.send(...words, ...this.#callers(callers));
    return login;
  }

  /** Empty if there is none, or if addresses are turned off. */
  addressToSend(reported: string | null | undefined): string {
    return this.#options.addresses === false ? '' : cleaned(reported);
  }

  /** Records the address of a request that the store has admitted. A failure loses only the address. */
  async noteAddress(login: Login, address: string): Promise<void> {
    await this.#check(login, 'use, keeping the expiry', address).catch(() => {});
  }

  /**
   * Resolves to undefined if all records exist. Only the last one gets the address, because what looks like an impersonation may be
   * somebody else's login on the same browser.
   */
  async firstEnded(chain: readonly Login[], kind: CheckKind, address = ''): Promise<Login | undefined> {
    const check = (login: Login) => this.#check(login, kind, login === chain.at(-1) ? address : '');
    const replies = await Promise.all(chain.map(check));
    return chain.find((_, at) => Number(replies[at]) === 0);
  }

  /** Ends the records of an impersonation whose session is emptied, which would otherwise stay in their users' lists. */
  async abandon(chain: readonly Login[]): Promise<void> {
    const lost = chain.length > 1 ? chain.filter(({ secret, isRemembered }) => secret && !isRemembered) : [];
    if (lost.length > 0)
      await this.send('SESSION.ABANDON', ...lost.flatMap((login) => [this.keyOf(login), login.user]));
  }

  /** Replaces the TTLs of the records. A transition record keeps its own. */
  async extend(chain: readonly Login[], ttlMs: number): Promise<void> {
    const extend = (login: Login) => this.send('SESSION.CHECK', this.keyOf(login), login.user, 'PX', withMargin(ttlMs));
    await Promise.all(chain.filter(({ secret }) => secret !== undefined).map(extend));
  }

  async list(user: string, callers: readonly Login[] = []): Promise<Device[]> {
    const rows = await this.send('SESSION.DEVICES', user, 'PREFIX', this.prefix, ...this.#callers(callers));
    return (rows as Row[]).map(deviceOf);
  }

  async logOut(login: Login, reason: string): Promise<void> {
    // An impersonation or a token is none of the user's devices, so its end leaves the old logins alone.
    if (!login.isImpersonation && !isToken(login)) await this.#end({ user: login.user }, reason);
    await this.delete(login, reason);
  }

  /** Leaves a transition record alone, because it stands for other sessions too. */
  async delete(login: Login, reason: string): Promise<void> {
    if (login.secret !== undefined) await this.#end(login, reason);
  }

  /** Resolves to whether the user had this device. */
  async endDevice(user: string, id: string, callers: readonly Login[], reason: string): Promise<boolean> {
    return (await this.#endSeveral(['SESSION.ENDDEVICE', user, String(id)], callers, reason)) > 0;
  }

  /** Also moves the login's record to a new secret. @param earlier the logins that an impersonation depends on */
  async endOthers(
    login: Login,
    earlier: readonly Login[],
    reason: string,
  ): Promise<{ renewed: WithSecret; count: number }> {
    const renewed = { ...login, secret: newSecret(isToken(login)) };
    const rename = ['RENAME', this.keyOf(login), this.keyOf(renewed)];
    const send = () => this.#endSeveral(['SESSION.ENDOTHERS', login.user], [...earlier, login], reason, rename);
    // After these replies, the record may have the new secret, which an error would lose.
    const mayBeRenamed = ({ message }: Error): boolean => /outcome unknown|repeat the command/.test(message);
    return { renewed, count: await send().catch((error) => (mayBeRenamed(error) ? send() : Promise.reject(error))) };
  }

  endAll(user: string, reason: string): Promise<number> {
    return this.#endSeveral(['SESSION.DELUSER', user], [], reason);
  }

  async beginTransition(
    users: Iterable<unknown> | AsyncIterable<unknown>,
    lifetimeMs: number,
    tenant: string | undefined,
  ): Promise<number> {
    const plainMarker = `${this.#options.prefix}transition`;
    const marker = tenant === undefined ? plainMarker : `${plainMarker}:${tenant}`;
    for (const key of new Set([plainMarker, marker])) {
      if (await this.send('GET', key))
        throw misconfigured(
          'the transition has already run, or the package is already in use. Running it now would revive ended logins, so let the remaining users log in again.',
        );
    }
    const rest = ['{"agent":"","address":""}', 'PX', `${lifetimeMs}`, 'LIFETIME', `${lifetimeMs}`];
    const create = (user: string) => this.send('SESSION.CREATE', this.keyOf({ user }), user, ...rest);
    const batch: string[] = [];
    let count = 0;
    for await (const user of users) {
      count += 1;
      if (batch.push(userIdOf(user)) === TRANSITION_BATCH) await Promise.all(batch.splice(0).map(create));
    }
    await Promise.all(batch.map(create));
    if (count === 0)
      throw misconfigured('the transition got no user, and has done nothing. Pass the IDs of all accounts.');
    await this.send('SET', marker, new Date().toISOString());
    return count;
  }

  keyOf(login: Login): string {
    return this.prefix + idOf(login);
  }

  #check(login: Login, kind: CheckKind, address: string): Promise<unknown> {
    if (kind === 'look') return this.send('EXISTS', this.keyOf(login));
    const words = ['SESSION.CHECK', this.keyOf(login), login.user];
    const options = [...(address && login.secret ? ['ADDRESS', address] : []), ...(kind === 'use' ? [] : ['KEEPTTL'])];
    return this.send(...words, ...options);
  }

  async #end(login: Login, reason: string): Promise<void> {
    await this.send('SESSION.END', this.keyOf(login), 'REASON', String(reason));
  }

  async #endSeveral(
    words: string[],
    callers: readonly Login[],
    reason: string,
    rename: string[] = [],
  ): Promise<number> {
    // A reason of another type must not fail the ending.
    const options = ['PREFIX', this.prefix, ...this.#callers(callers), ...rename, 'REASON', String(reason)];
    return Number(await this.send(...words, ...options));
  }

  #callers(chain: readonly Login[]): string[] {
    return chain.flatMap((login) => ['CALLER', this.keyOf(login), login.user]);
  }
}
