/** Clients that misbehave. Each load runs until the deadline of its context. */
import { randomBytes } from 'node:crypto';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import type { LoadContext } from './load-context.ts';

const MEGABYTE = 'x'.repeat(1_000_000);
/** Keys of one megabyte, which exist before any load runs. */
export const largeKeys = Array.from({ length: 64 }, (_, index) => `large:${index}`);
export const floodPrefix = 'flood:';

/** Sends the commands again and again, on a new connection after each failure. */
function redisLoop(context: LoadContext, count: number, commands: () => string[][], pauseMs = 0): Promise<void> {
  return context.repeat(count, async (loop) => {
    using client = new RespClient(context.node(loop).redis);
    while (context.isRunning) {
      await client.send(commands());
      await context.wait(pauseMs);
    }
  });
}

let serial = 0;

/** Clients that stop reading, slow scripts, too many connections and too many writes. */
const mixed = [
  'stalled-subscribers',
  'unread-gets',
  'slow-scripts',
  'idle-connections',
  'leaked-clients',
  'overload',
  'session-flood',
];

export const loads: Readonly<Record<string, (context: LoadContext) => Promise<unknown>>> = {
  'stalled-subscribers': (context) =>
    Promise.all([
      context.stall((round) => context.node(round).redis, 100, 'SUBSCRIBE news\r\n'),
      // 40 MB for each round of subscribers.
      redisLoop(context, 1, () => [['PUBLISH', 'news', MEGABYTE]], 125),
    ]),
  'unread-gets': (context) => context.stall((round) => context.node(round).redis, 200, 'GET large:0\r\n'.repeat(500)),
  'large-replies': (context) =>
    Promise.all(
      [16, 64].map((keys) =>
        context.stall((round) => context.node(round).redis, 10, `MGET ${largeKeys.slice(0, keys).join(' ')}\r\n`),
      ),
    ),
  'unfinished-requests': (context) =>
    context.stall(
      (round) => context.node(round).redis,
      40,
      Buffer.from(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$8000000\r\n${MEGABYTE.repeat(7)}`),
    ),
  'script-loads': (context) =>
    redisLoop(context, 2, () => [['SCRIPT', 'LOAD', `return '${serial++}${MEGABYTE.slice(0, 50_000)}'`]]),
  'slow-scripts': (context) =>
    Promise.all([
      redisLoop(context, 16, () => [['EVAL', 'for i = 1, 3e6 do end', '0']], 2_000),
      redisLoop(context, 2, () => [['EVAL', 'while true do end', '0']], 1_000),
      redisLoop(context, 1, () => [['EVAL', "local s = 'x' while true do s = s .. s end", '0']], 1_000),
    ]),
  'http-uploads': (context) =>
    context.stall(
      (round) => context.node(round).http,
      40,
      Buffer.from(
        `PUT /v1/sessions/upload HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 8000000\r\n\r\n"${MEGABYTE.repeat(7)}`,
      ),
    ),
  'http-unread': (context) =>
    context.stall(
      (round) => context.node(round).http,
      50,
      'GET /v1/sessions/large:0 HTTP/1.1\r\nhost: localhost\r\n\r\n'.repeat(20),
    ),
  watchers: (context) => {
    const writer = context.client(0);
    const watcher = context.client(1);
    return Promise.all([
      context.stall(
        (round) => context.node(round).http,
        200,
        'GET /v1/events?prefix=watched HTTP/1.1\r\nhost: localhost\r\n\r\n',
      ),
      context.repeat(200, async () => {
        for await (const _ of watcher.watch({ prefix: 'watched', signal: AbortSignal.timeout(5_000) })) {
          await context.wait(1_000);
        }
      }),
      context.repeat(1, async () => {
        await writer.store('watched', MEGABYTE.slice(0, 200_000));
        await writer.delete('watched');
        await context.wait(100);
      }),
    ]);
  },
  'large-values': (context) => {
    const client = context.client(0);
    const value = randomBytes(4_000_000);
    return Promise.all([
      context.repeat(4, (loop) => client.store(`${floodPrefix}large:${loop}`, value).then(() => context.wait(500))),
      context.repeat(100, () => client.get('large:1').then(() => context.wait(1_000))),
    ]);
  },
  'idle-connections': async (context) => {
    const { native, redis, http } = context.node(0);
    await Promise.all([native, redis, http].map((port) => context.stall(() => port, 1_100, '', 30_000)));
  },
  'leaked-clients': async (context) => {
    for (let count = 0; count < 1_100 && context.isRunning; count += 20) {
      await Promise.allSettled(Array.from({ length: 20 }, () => context.client(1, 1_000).get('absent')));
    }
    await context.wait();
  },
  overload: (context) => {
    const client = context.client(2, 1_000);
    const value = randomBytes(256).toString('hex');
    const sets = Array.from({ length: 500 }, (_, key) => ['SET', `${floodPrefix}busy:${key}`, value]);
    return Promise.all([
      context.repeat(4_000, (loop) => client.store(`${floodPrefix}busy:${loop}`, value)),
      redisLoop(context, 30, () => sets),
    ]);
  },
  'session-flood': (context) => {
    const client = context.client(0);
    const value = randomBytes(512);
    return context.repeat(512, () => client.store(`${floodPrefix}${serial++}`, value, { ttlMs: 86_400_000 }));
  },
};

/** Loads that run at once. */
export const combinations: Readonly<Record<string, readonly string[]>> = { mixed, all: Object.keys(loads) };
