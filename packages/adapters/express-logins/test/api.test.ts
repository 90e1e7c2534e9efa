// Tier: short
/** The API without a framework, on the stand-in. e2e/test/any-stack.test.ts runs it on a node. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import type { RequestHandler } from 'express';
import { createLogins } from '../src/core/index.ts';
import { expressLogins } from '../src/index.ts';
import { memory, sessions, useApplications } from './application.ts';

const options = { url: 'memory://', prefix: 'shop:', log: () => {} };
const hasEnded = { code: 'NOT_LOGGED_IN', status: 401 };
const UNKNOWN = 'x'.repeat(32);

describe('createLogins', () => {
  it('imports no package but redis', async () => {
    const entryPoints = [fileURLToPath(new URL('../src/core/index.ts', import.meta.url))];
    const { metafile } = await build({
      entryPoints,
      bundle: true,
      write: false,
      metafile: true,
      platform: 'node',
      external: ['redis'],
    });
    assert.deepEqual(
      Object.keys(metafile.inputs).filter((path) => !path.includes('src/core/')),
      [],
    );
  });

  it('names a wrong option', async () => {
    assert.throws(() => createLogins(undefined as never), /prefix is required/);
    assert.throws(() => createLogins({ ...options, ttl: 0.5 }), /ttl must be a positive integer/);
    const logins = createLogins(options);
    await assert.rejects(logins.start('ann', { callers: [] } as never), /no option callers/);
    await assert.rejects(logins.endDevice('ann', 'd', { user: 'ann' } as never), /no option user/);
    for (const call of [logins.check, logins.end, logins.endOthers])
      await assert.rejects(call('ann', UNKNOWN, { caller: [] } as never), /no option caller/);
    await assert.rejects(logins.endAll('ann', { caller: [] } as never), /no option caller/);
    await assert.rejects(logins.devices('ann', { user: 'ann' } as never), /no option user/);
    await assert.rejects(logins.start('ann', { token: '' }), /token's name/);
    await assert.rejects(logins.start({} as never), /text or an integer/);
  });

  it('takes a missing or malformed secret for an ended login, and never asks for the transition record', async () => {
    const logins = createLogins({ prefix: 'shop:', client: { sendCommand: () => assert.fail('a command was sent') } });
    for (const secret of [undefined, null, '', 'short', `x.${UNKNOWN}`, 7, [UNKNOWN]] as never[]) {
      assert.equal(await logins.check('ann', secret), false);
      await logins.end('ann', secret);
      await assert.rejects(logins.endOthers('ann', secret), hasEnded);
      await assert.rejects(logins.start('ann', { caller: { user: 'ann', secret } }), hasEnded);
    }
    assert.equal(await logins.check('é'.repeat(257), UNKNOWN), false);
    for (const caller of [null, []] as never[])
      await assert.rejects(logins.endDevice('ann', 'd', { caller }), hasEnded);
    assert.equal(await logins.check(undefined, UNKNOWN), false);
    assert.throws(() => logins.onEnd([], () => {}), /needs the option url/);
  });

  it('ends no transition record for a secret that anybody can make up', async () => {
    const keys: string[] = [];
    const sendCommand = ([, key = '']: string[]) => keys.push(key);
    await createLogins({ prefix: 'shop:', client: { sendCommand } }).end('ann', UNKNOWN);
    assert.match(keys.join(), /^shop:login:d\w{31}$/);
  });

  for (const reply of ['ERR outcome unknown', 'ERR only the first 2 keys were processed: repeat the command']) {
    it(`repeats endOthers with the same new secret after "${reply}"`, async () => {
      const sent: string[][] = [];
      const sendCommand = async (words: string[]) => (sent.push(words) === 1 ? Promise.reject(new Error(reply)) : 0);
      await createLogins({ prefix: 'shop:', client: { sendCommand } }).endOthers('ann', UNKNOWN);
      assert.deepEqual(sent, [sent[0], sent[0]]);
    });
  }

  it("refuses an unknown secret, and another user's", async () => {
    const logins = createLogins(options);
    const secret = await logins.start('ann');
    assert.deepEqual([await logins.check('ann', UNKNOWN), await logins.check('bob', secret)], [false, false]);
  });

  it('lets an impersonation evict no device, and reports the end of either login once', async () => {
    const logins = createLogins({ ...options, limit: 1 });
    const own = await logins.start('ann');
    const admin = { user: 'admin', secret: await logins.start('admin') };
    const chain = [admin, { user: 'ann', secret: await logins.start('ann', { caller: admin }) }];
    for (const secret of [own, chain[1]?.secret, own]) assert.equal(await logins.check('ann', secret), true);
    const calls: string[] = [];
    logins.onEnd(chain, () => calls.push('stopped'))();
    logins.onEnd(chain, () => calls.push('chain'));
    await logins.endAll('admin');
    await assert.rejects(logins.start('ann', { token: 'CI', caller: chain }), hasEnded);
    await new Promise((resolve) => logins.onEnd(admin, () => resolve(logins.endAll('ann'))));
    await new Promise<void>((resolve) => logins.onEnd(chain, resolve));
    await new Promise<void>((resolve) => logins.onEnd({ user: 'ann', secret: '' }, resolve));
    assert.deepEqual(calls, ['chain']);
  });

  it('fails a call after close', async () => {
    const logins = createLogins({ ...options, url: 'redis://127.0.0.1:1' });
    await logins.close();
    await assert.rejects(logins.check('ann', UNKNOWN), /after close/);
  });
});

describe('tokens under Express', () => {
  const { serve } = useApplications();

  it("need the request's own, confirmed login, and end with the other devices", async () => {
    const logins = expressLogins(memory);
    const tokens: RequestHandler = async (req, res, next) => {
      if (!req.path.startsWith('/token')) return next();
      if (req.path === '/token/late') await logins.endAll('ann');
      res.json(await req.logins.createToken('CI'));
    };
    const browser = (await serve(sessions(), logins, tokens))();
    const check = async (token: unknown) => logins.api.check('ann', String(token));
    assert.equal(await browser('token'), 401);
    await browser('login/ann');
    const token = await browser('token');
    assert.deepEqual(
      [await check(token), await check(`k.${UNKNOWN}`), await browser('kinds')],
      [true, false, ['device', 'token']],
    );
    assert.deepEqual([await browser('others'), await check(token)], [1, false]);
    assert.deepEqual(
      [await browser('token/late'), await browser('user'), await logins.devicesOf('ann')],
      [401, null, []],
    );
    for (const route of ['login/admin', 'login/ann']) await browser(route);
    assert.equal(await browser('token'), 403);
  });
});
