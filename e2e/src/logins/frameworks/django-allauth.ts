/** django-allauth's `usersessions` loads all of a user's sessions at each login, and its API loads a token's session. */
import assert from 'node:assert/strict';
import { type Account, type App, PASSWORD } from '../app.ts';
import type { Case } from '../cases/index.ts';
import { DEVICES_MAX, type Site } from '../site.ts';

async function readSessions(site: Site): Promise<void> {
  const app = await site.limited();
  const ann = await app.register();
  const laptop = await app.addDevice(ann);
  {
    using watch = site.watch(ann);
    for (let count = 0; count < DEVICES_MAX + 2; count += 1) await app.logIn(ann);
    const uses = watch.commands.filter((words) => words[0] === 'SESSION.CHECK' && !words.includes('PX'));
    assert.deepEqual(uses, [], "a login counted as the use of the user's other sessions");
  }
  const [device, scripts, ...others] = await app.listOf(ann);
  assert.deepEqual([scripts?.isPending, scripts?.count, others], [true, DEVICES_MAX + 2, []]);
  assert.equal(device?.isPending, false);
  assert.equal(await app.user(laptop), ann.name, "a script's logins ended the laptop");
}

async function tokenOf({ origin }: App, { name }: Account): Promise<string> {
  const body = JSON.stringify({ username: name, password: PASSWORD });
  const response = await fetch(`${origin}/_allauth/app/v1/auth/login`, { method: 'POST', body });
  return ((await response.json()) as { meta: { session_token: string } }).meta.session_token;
}

async function sessionToken(site: Site): Promise<void> {
  const [first] = await site.pair();
  const ann = await first.register();
  const [used] = [await tokenOf(first, ann), await tokenOf(first, ann)];
  const headers = { 'x-session-token': used };
  const listSessions = async () => (await fetch(`${first.origin}/_allauth/app/v1/auth/sessions`, { headers })).status;
  assert.equal(await listSessions(), 200);
  const states = (await first.listOf(ann)).map(({ isPending }) => isPending);
  assert.deepEqual(states, [false, true], "only the token's own session must count as used");
  await site.deleteUser(ann);
  assert.equal(await listSessions(), 401, 'a token outlived its deletion');
}

export const allauthCases: Readonly<Record<string, Case>> = {
  'user-sessions': { run: readSessions, needs: 'tap' },
  'session-token': { run: sessionToken },
};
