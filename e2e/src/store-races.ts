/** The races that every session store faces. It runs in the process of a README's application, whose user is Ann. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { succeed } from './cluster-process.ts';

const ROUNDS = 10;
/** Each page of the application reads the session, and then saves it. */
const SAVING_PAGES = 4;

export type Serve = (path: '/' | '/login' | '/logout', init: RequestInit) => Promise<Response>;

function cookieIn({ headers }: Response): string {
  const pairs = headers.getSetCookie().map((one) => one.split(';')[0]?.split(/=(.*)/, 2) ?? []);
  return Array.from(new Map(pairs as [string, string][]), (pair) => pair.join('=')).join('; ');
}

export async function raceLogins(serve: Serve, nodes: string): Promise<void> {
  const send = (path: Parameters<Serve>[0], cookie = '') => serve(path, { headers: { cookie }, redirect: 'manual' });
  const page = async (cookie: string): Promise<string> => (await send('/', cookie)).text();
  async function logIn(): Promise<string> {
    const cookie = cookieIn(await send('/login'));
    assert.match(await page(cookie), /ann\D+1/, 'a login failed');
    return cookie;
  }
  async function assertEnds(cookies: readonly string[], end: () => Promise<unknown>): Promise<void> {
    let isEnded = false;
    async function keepSaving(cookie: string): Promise<void> {
      while (!isEnded) await Promise.all([page(cookie), setTimeout(1)]);
    }
    const savers = cookies.flatMap((cookie) => Array.from({ length: SAVING_PAGES }, () => keepSaving(cookie)));
    await end().finally(() => {
      isEnded = true;
    });
    await Promise.all(savers);
    for (const cookie of cookies) assert.match(await page(cookie), /guest/, 'a running request undid a logout');
  }

  const guest = cookieIn(await send('/'));
  const renewed = cookieIn(await send('/login', guest));
  assert.match(await page(guest), /guest/, 'the cookie from before a login is logged in too');
  assert.match(await page(renewed), /ann/, "a guest's login failed");
  await send('/logout', renewed);

  for (let round = 0; round < ROUNDS; round += 1) {
    const cookie = await logIn();
    await assertEnds([cookie], () => send('/logout', cookie));
  }
  const cookies = await Promise.all([logIn(), logIn()]);
  const onAnn = (command: string) => succeed(command, '--user', 'ann', '--node', nodes);
  assert.equal((await onAnn('list')).match(/^sess:/gm)?.length, 2, 'simultaneous logins are not both listed');
  await assertEnds(cookies, () => onAnn('delete'));
  console.log('logouts are final');
}
