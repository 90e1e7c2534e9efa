/** The keys and commands of docs/reference/login-records.md. Nothing here knows Express. */
import { createHash, randomBytes } from 'node:crypto';
import type { Send } from './connection.ts';
import { misconfigured } from './errors.ts';
import { type LoginsOptions, userIdOf } from './options.ts';

/** What a session must keep to find its record. A login from before the package has no secret. */
export interface Login {
  readonly user: string;
  readonly secret?: string;
  readonly isImpersonation?: boolean;
}

export interface Device {
  /** Identifies the device for `end`. It is no credential, so a page may show it. */
  readonly id: string;
  /** `transition` stands for all of the user's logins from before the package. */
  readonly kind: 'device' | 'impersonation' | 'transition';
  /** Such as `Firefox on Windows`. Like `agent` and `address`, it can be empty, and a page must escape it. */
  readonly label: string;
  /** The `User-Agent` header of the login. */
  readonly agent: string;
  readonly address: string;
  readonly createdAt: Date;
  readonly lastUsedAt: Date;
  readonly isCurrent: boolean;
}

type Row = readonly [key: string, createdMs: number, usedMs: number, value: string | null, label: string | null];

const HEADER_LENGTH_MAX = 256;
/** A check skips its write until the expiry would move by 1%. */
const TTL_MARGIN = 1.02;
const TRANSITION_BATCH = 100;

const newSecret = (): string => randomBytes(24).toString('base64url');
const withMargin = (ttlMs: number): string => `${Math.ceil(ttlMs * TTL_MARGIN)}`;
const cleaned = (header = ''): string => header.slice(0, HEADER_LENGTH_MAX).replaceAll(/[\p{Cc}\p{Cs}]/gu, '');

export function idOf({ user, secret, isImpersonation }: Login): string {
  const letter = secret === undefined ? 't' : isImpersonation ? 'i' : 'd';
  const hash = createHash('sha256').update(secret ?? user);
  return letter + hash.digest('hex').slice(0, 31);
}

function detailsOf(value: string | null): Pick<Device, 'agent' | 'address'> {
  try {
    const { agent, address } = JSON.parse(value ?? '');
    return { agent: String(agent ?? ''), address: String(address ?? '') };
  } catch {
    // Somebody else's value must not hide a device from its user.
    return { agent: '', address: '' };
  }
}

export class Records {
  readonly #send: Send;
  readonly #options: LoginsOptions;
  readonly #prefix: string;

  constructor(send: Send, options: LoginsOptions) {
    this.#send = send;
    this.#options = options;
    this.#prefix = `${options.prefix}login:`;
  }

  async create(
    { user, isImpersonation }: Login,
    ttlMs: number,
    agent: string | undefined,
    address: string | undefined,
  ): Promise<Login> {
    const { limit, lifetime } = this.#options;
    const login = { user, secret: newSecret(), ...(isImpersonation && { isImpersonation }) };
    const details = { agent: cleaned(agent), address: cleaned(address) };
    const words = [this.#keyOf(login), user, JSON.stringify(details), 'PX', withMargin(ttlMs)];
    if (lifetime !== undefined) words.push('LIFETIME', `${lifetime * 1_000}`);
    if (limit !== undefined && !isImpersonation) words.push('LIMIT', `${limit}`, 'PREFIX', `${this.#prefix}d`);
    await this.#send('SESSION.CREATE', ...words, 'AGENT', details.agent);
    return login;
  }

  /** @param ttlMs replaces the record's TTL */
  async check(login: Login, ttlMs?: number): Promise<boolean> {
    const ttl = ttlMs === undefined ? [] : ['PX', withMargin(ttlMs)];
    return Number(await this.#send('SESSION.CHECK', this.#keyOf(login), login.user, ...ttl)) !== 0;
  }

  /** Moves the record to a new secret. Resolves to undefined if it is gone. */
  async renew(login: Login): Promise<Login | undefined> {
    const renewed = { ...login, secret: newSecret() };
    const reply = await this.#send('SESSION.RENAME', this.#keyOf(login), this.#keyOf(renewed), login.user);
    return Number(reply) === 0 ? undefined : renewed;
  }

  async list(login: Login): Promise<Device[]> {
    const rows = (await this.#send('SESSION.LIST', login.user, 'PREFIX', this.#prefix, 'WITHVALUES')) as Row[];
    const current = idOf(login);
    return rows.map(([key, createdMs, usedMs, value, label]) => {
      const id = key.slice(this.#prefix.length);
      return {
        id,
        kind: id.startsWith('t') ? 'transition' : id.startsWith('i') ? 'impersonation' : 'device',
        label: label ?? '',
        ...detailsOf(value),
        createdAt: new Date(Number(createdMs)),
        lastUsedAt: new Date(Number(usedMs)),
        isCurrent: id === current,
      };
    });
  }

  async logOut(login: Login): Promise<void> {
    // The end of an impersonation ends none of the target's devices, so it leaves their old logins alone.
    if (!login.isImpersonation) await this.#endTransition(login.user);
    if (login.secret !== undefined) await this.#send('DEL', this.#keyOf(login));
  }

  /** Resolves to whether the user had this device. */
  async endDevice(user: string, id: string): Promise<boolean> {
    if (typeof id !== 'string' || !/^[dit][0-9a-f]{31}$/.test(id)) return false;
    const hadTransition = await this.#endTransition(user);
    if (id === idOf({ user })) return hadTransition;
    return Number(await this.#send('SESSION.DELUSER', user, 'PREFIX', this.#prefix + id)) > 0;
  }

  async endAll(user: string, except?: Login): Promise<number> {
    const kept = except === undefined ? [] : ['EXCEPT', this.#keyOf(except)];
    return Number(await this.#send('SESSION.DELUSER', user, 'PREFIX', this.#prefix, ...kept));
  }

  async beginTransition(users: Iterable<unknown> | AsyncIterable<unknown>, lifetimeMs: number): Promise<number> {
    const marker = `${this.#options.prefix}transition`;
    if (await this.#send('GET', marker))
      throw misconfigured('the transition has run already. Running it again would revive logins that have ended.');
    const rest = ['{"agent":"","address":""}', 'PX', `${lifetimeMs}`, 'LIFETIME', `${lifetimeMs}`];
    const create = (user: string) => this.#send('SESSION.CREATE', this.#keyOf({ user }), user, ...rest);
    const batch: string[] = [];
    let count = 0;
    for await (const user of users) {
      count += 1;
      if (batch.push(userIdOf(user)) === TRANSITION_BATCH) await Promise.all(batch.splice(0).map(create));
    }
    await Promise.all(batch.map(create));
    // An empty list is probably a mistake, which must not use up the only run.
    if (count > 0) await this.#send('SET', marker, new Date().toISOString());
    return count;
  }

  async #endTransition(user: string): Promise<boolean> {
    return Number(await this.#send('DEL', this.#keyOf({ user }))) > 0;
  }

  #keyOf(login: Login): string {
    return this.#prefix + idOf(login);
  }
}
