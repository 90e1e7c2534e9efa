/** Login records through a proxy of this release, whichever release the nodes run. */
import assert from 'node:assert/strict';
import { connect } from './streams.ts';

const PREFIX = 'shop:login:';

export class LoginRecords implements Disposable {
  readonly #redis: ReturnType<typeof connect>;
  #logins = 0;

  constructor(proxy: string) {
    this.#redis = connect(proxy);
    // The proxy is restarted between the checks.
    this.#redis.on('error', () => {});
  }

  /** Logs in on another device, under a limit of two. The last call's device must stay logged in, and no earlier one. */
  async check(): Promise<void> {
    const keyOf = (login: number): string => PREFIX + login;
    const login = ++this.#logins;
    const options = ['PX', 3_600_000, 'LIMIT', 2, 'PREFIX', PREFIX, 'DEVICE', 'phone'];
    await this.#redis.call('SESSION.CREATE', `${PREFIX}new`, 'ann', '{}', ...options);
    assert.equal(await this.#redis.call('SESSION.RENAME', `${PREFIX}new`, keyOf(login), 'ann'), 1);
    const replies: unknown[] = [];
    for (const each of [login - 2, login - 1, login])
      replies.push(await this.#redis.call('SESSION.CHECK', keyOf(each), 'ann'));
    assert.deepEqual(replies, [0, Number(login > 1), 1]);
  }

  [Symbol.dispose](): void {
    this.#redis.disconnect();
  }
}
