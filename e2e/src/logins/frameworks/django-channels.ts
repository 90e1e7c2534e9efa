/** The manual's middleware for Django Channels. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { WebSocket } from 'ws';
import { until } from '../../../../test-kit/src/waiting.ts';
import { App } from '../app.ts';
import type { Browser } from '../browser.ts';
import type { Case } from '../cases/index.ts';
import { Relay } from '../relay.ts';
import type { Site } from '../site.ts';

export const channelsBlocks = ['channels-logins', 'channels-asgi'];
const TIMEOUT_MS = 30_000;

async function open({ origin }: App, { cookies }: Browser): Promise<WebSocket> {
  const cookie = [...cookies].map((pair) => pair.join('=')).join('; ');
  const socket = new WebSocket(`${origin}/socket`, { origin, headers: { cookie } });
  await once(socket, 'open');
  return socket;
}

const next = (socket: WebSocket, event: string) => once(socket, event, { signal: AbortSignal.timeout(TIMEOUT_MS) });

async function userOf(socket: WebSocket): Promise<string> {
  socket.send('who');
  return String((await next(socket, 'message'))[0]);
}

/** Resolves to the milliseconds between the end of `action` and the last close. */
async function closeBy(sockets: readonly WebSocket[], action: () => Promise<unknown>): Promise<number> {
  const closes = Promise.all(sockets.map((socket) => next(socket, 'close')));
  const [closed, startMs] = await Promise.all([closes, action().then(() => performance.now())]);
  for (const [code] of closed) assert.equal(code, 4401);
  return Math.round(performance.now() - startMs);
}

async function channels(site: Site): Promise<string> {
  const { framework } = site;
  const [web] = await site.pair();
  const { workspace, settings } = web.instance;
  using relay = await Relay.to(settings.LOGINS_URL);
  const files = { ...framework.files, 'sockets.py': channelsBlocks };
  const variant = { ...framework, files, env: { ...framework.env, ASGI: '1' } };
  await using app = await App.spawn(variant, workspace, { ...settings, LOGINS_URL: relay.url });
  const [ann, bob, admin] = [await web.register(), await web.register('bob'), await web.register('admin')];
  const [laptop, phone, tablet] = [await web.logIn(ann), await web.logIn(bob), await web.logIn(bob)];
  const desk = await web.logIn(admin);
  await web.call(desk, `impersonate/${bob.name}`);
  await app.listening();
  const [tab, otherTab, deaf, impersonator, cutOff, bystander] = await Promise.all([
    open(app, laptop),
    open(app, laptop),
    open(app, laptop),
    open(app, desk),
    open(app, phone),
    open(app, tablet),
  ]);
  assert.deepEqual([await userOf(tab), await userOf(impersonator)], [ann.name, bob.name]);

  deaf.pause();
  const deletionMs = await closeBy([tab, otherTab], () => site.deleteByCommand(ann.id));
  deaf.send('after the logout');
  const administratorMs = await closeBy([impersonator], () => site.deleteUser(admin));
  assert.equal(relay.subscriptions, 1, 'the sockets must share one subscription');
  const anonymous = await open(app, laptop);
  assert.equal(await userOf(anonymous), '', 'an ended login opened a socket');

  const returnMs = await closeBy([cutOff], () =>
    relay.cut(async () => {
      await assert.rejects(open(app, tablet), /500/, 'an outage must fail a handshake');
      await web.call(phone, 'logout');
      assert.deepEqual([await userOf(cutOff), await userOf(bystander)], [bob.name, bob.name]);
    }),
  );
  const later = await open(app, tablet);
  assert.deepEqual([await userOf(bystander), await userOf(later)], [bob.name, bob.name], 'an outage logged a user out');
  assert.ok(!app.log.includes('after the logout'), 'a consumer got a message of an ended login');

  for (const socket of [deaf, anonymous, bystander, later]) socket.terminate();
  await until('the last socket ends the subscription', async () => relay.subscriptions === 0, TIMEOUT_MS);
  return `sockets close ${deletionMs} ms after a deletion, ${administratorMs} ms after the administrator's, and ${returnMs} ms after an outage`;
}

export const channelsCases: Readonly<Record<string, Case>> = { channels: { run: channels } };
