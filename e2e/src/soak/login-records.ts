/** The commands of a package for logins, and the history of ended sessions that they fill. */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import type { Client } from '@holdfast/client';
import type { Redis } from 'ioredis';
import { inParallel } from '../../../test-kit/src/waiting.ts';

export const RECORD_PREFIX = 'shop:login:';
/** Longer than any run, so that every deleted record leaves one tombstone. */
const TTL_MS = 30 * 86_400_000;
const FILL_STEP = 1_000;
/** Four times as many endings as the default history holds. */
const FILLERS_MAX = 1_000_000;

/** A user with one device. */
export interface Login {
  user: string;
  key: string;
}

export function newLogin(): Login {
  return { user: randomBytes(12).toString('hex'), key: newKey() };
}

function newKey(): string {
  return RECORD_PREFIX + randomBytes(16).toString('hex');
}

export class LoginRecords {
  readonly #client: Client;
  readonly #redis: () => Redis;
  readonly #onDeletion: () => void;

  /** @param onDeletion called for each key that is deleted or renamed */
  constructor(client: Client, redis: () => Redis, onDeletion: () => void) {
    this.#client = client;
    this.#redis = redis;
    this.#onDeletion = onDeletion;
  }

  /** Lets records expire until their endings have displaced an earlier one. @returns their number */
  async fillHistory(): Promise<number> {
    const first = newLogin();
    await this.create(first);
    const { user } = first;
    await this.logOutEverywhere(first);
    let fillers = 0;
    for (; (await this.#client.endedSessions(user)).items.length > 0; fillers += FILL_STEP) {
      assert.ok(fillers < FILLERS_MAX, 'the history drops no ending');
      await inParallel(FILL_STEP, 256, () => this.create(newLogin(), ['PX', 1]));
      await this.#client.cleanup();
    }
    return fillers;
  }

  /** Each header is new, so that whatever is kept for a browser shows as a leak. */
  async create({ key, user }: Login, options: (string | number)[] = ['PX', TTL_MS]): Promise<void> {
    const agent = `Mozilla/5.0 (Windows NT 10.0; Win64; x64) Gecko/20100101 Firefox/140.${randomInt(2 ** 40)}`;
    const value = JSON.stringify({ agent, address: '192.0.2.7' });
    await this.#redis().call('SESSION.CREATE', key, user, value, ...options, 'AGENT', agent);
  }

  async check({ key, user }: Login, expected = 1): Promise<void> {
    assert.equal(await this.#redis().call('SESSION.CHECK', key, user), expected, `SESSION.CHECK of ${key}`);
  }

  async rename(login: Login): Promise<void> {
    const key = newKey();
    assert.equal(await this.#redis().call('SESSION.RENAME', login.key, key, login.user), 1);
    this.#onDeletion();
    login.key = key;
  }

  /** Logs in on a second device, under a limit of one. */
  async exceedLimit(login: Login): Promise<void> {
    const earlier = { ...login };
    login.key = newKey();
    await this.create(login, ['PX', TTL_MS, 'LIMIT', 1, 'PREFIX', RECORD_PREFIX]);
    await this.#assertEnded(earlier, 'user-limit');
  }

  /** A new user then logs in instead. */
  async logOutEverywhere(login: Login): Promise<void> {
    await this.#redis().call('SESSION.DELUSER', login.user, 'PREFIX', RECORD_PREFIX);
    await this.#assertEnded(login, 'revoked');
    await this.create(Object.assign(login, newLogin()));
  }

  async #assertEnded(login: Login, cause: string): Promise<void> {
    this.#onDeletion();
    await this.check(login, 0);
    const [last] = (await this.#client.endedSessions(login.user)).items;
    assert.deepEqual([last?.cause, last?.device], [cause, 'Firefox on Windows']);
  }
}
