/** Runs the manual's recipe that tells another service when a login begins or ends. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { withThresholds } from '../../packages/base/src/index.ts';
import { useRedisNode } from '../../test-kit/src/redis-node.ts';
import { until } from '../../test-kit/src/waiting.ts';

const page = readFileSync(new URL('../../docs/using/events.md', import.meta.url), 'utf8');
const recipe = /```js\n(export async function followLogins.*?)```/s.exec(page)?.[1] ?? assert.fail();
/** The page's example of the argument `prefix`, for the package's prefix `shop:` in database 1. */
const example: string = JSON.parse(`"${/`'(\S+shop:login:d)'`/.exec(page)?.[1] ?? assert.fail()}"`);

describe('docs/using/events.md: followLogins', () => {
  const server = useRedisNode();
  const redis = server.connect({ db: 1 });
  const send = (line: string) => redis.call(...(line.split(' ') as [string]));
  let prefix: string;
  let user: string;
  let messages: string[];
  let known: Map<string, unknown>;
  /** While it is pending, the receiver is slow. */
  let delay: Promise<void> | undefined;
  let stop: () => Promise<void>;
  let tests = 0;

  const keyOf = (number: number): string => prefix + `${number}`.padStart(31, '0');
  const create = (number: number, options: string) =>
    send(`SESSION.CREATE ${keyOf(number)} ${user} {} PX 600000 DEVICE device${number} ${options}`);
  const check = (number: number) => send(`SESSION.CHECK ${keyOf(number)} ${user}`);
  const logIn = (number: number) => create(number, 'PENDING').then(() => check(number));
  const changePassword = async (number: number, next: number): Promise<void> => {
    await send(`SESSION.RENAME ${keyOf(number)} ${keyOf(next)} ${user}`);
    await send(`SESSION.DELUSER ${user} PREFIX ${prefix} EXCEPT ${keyOf(next)} REASON password-change`);
  };

  async function follow(): Promise<void> {
    const { followLogins } = await import(`data:text/javascript,${encodeURIComponent(recipe)}`);
    const notify = async ({ type, device, cause, by, reason }: Record<string, string>): Promise<void> => {
      messages.push([type, device, cause, by, reason].join(' ').trim());
      await delay;
    };
    const abort = new AbortController();
    const idPrefix = example.replace('shop:login:d', prefix);
    const running = followLogins(server.node.client(), idPrefix, known, notify, abort.signal);
    const ended = assert.rejects(running, { name: 'AbortError' });
    stop = () => {
      abort.abort();
      return ended;
    };
  }

  /** Waits for the next messages, which must be exactly these. */
  async function expect(...expected: string[]): Promise<void> {
    await until(`${expected}`, async () => messages.length >= expected.length);
    assert.deepEqual(messages.splice(0), expected);
  }

  beforeEach(async () => {
    [prefix, user] = [`shop${++tests}:login:d`, `user${tests}`];
    [messages, known, delay] = [[], new Map(), undefined];
    await logIn(1);
    await follow();
    await expect('began device1');
  });
  afterEach(() => stop());

  it('reports a login when it comes back, and its ending with the token and the reason', async () => {
    await create(2, 'PENDING');
    await create(3, 'MACHINE');
    await check(3);
    await send(`SESSION.END ${keyOf(1)} REASON logout`);
    await expect('ended device1 deleted local logout');
    await check(2);
    await check(2);
    await create(4, 'PENDING');
    await send(`SESSION.DELUSER ${user} REASON account-deleted`);
    await logIn(5);
    await send(`SET ${keyOf(5)} overwritten`);
    await expect(
      'began device2',
      'ended device2 revoked local account-deleted',
      'began device5',
      'ended device5 user-removed',
    );
  });

  it('takes a password change for neither a logout nor a new device', async () => {
    await logIn(2);
    await changePassword(1, 3);
    await send(`PEXPIRE ${keyOf(3)} 1`);
    await expect('began device2', 'ended device2 revoked-others local password-change', 'ended device1 expired');
  });

  it('catches up after COMPACTED', () =>
    withThresholds({ 'sessions.keptEvents': 8 }, async () => {
      let resume = (): void => {};
      delay = new Promise((resolve) => {
        resume = resolve;
      });
      await logIn(2);
      await expect('began device2');
      const { revision } = await server.node.client().store('filler', 0);
      await changePassword(1, 3);
      await logIn(4);
      await create(5, 'PENDING');
      for (let count = 0; count < 10; count += 1) await send('SET filler 1');
      await assert.rejects(server.node.client().watch({ fromRevision: revision }).next(), { code: 'COMPACTED' });
      resume();
      await expect('began device4', 'ended device2 revoked-others local password-change');
      await check(5);
      await expect('began device5');
    }));

  it('catches up after a restart', async () => {
    await stop();
    await send(`SESSION.END ${keyOf(1)} REASON other-device`);
    await logIn(2);
    await follow();
    await expect('began device2', 'ended device1 deleted local other-device');
  });
});
