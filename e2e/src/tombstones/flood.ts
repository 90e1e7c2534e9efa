/** Sets and deletes distinct keys over the Redis protocol. It encodes one batch, and then only overwrites its keys. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { finish } from '../../../packages/tables/src/murmur3.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';

const keysPerBatch = 1_000;
/** These are sent ahead of the other commands, because a run of nothing but SET costs a node the least. */
const leadingSets = 900;
const attemptsMax = 20;
const prefix = 'job:';
const digits = Buffer.from('0123456789abcdef');
const lastReply = '+PONG\r\n';
const script = "for _, key in ipairs(KEYS) do redis.call('SET', key, 'v') end return redis.call('DEL', unpack(KEYS))";
/** A TTL that outlasts the run, so that every key leaves a tombstone that stays. */
const ttl = ['EX', '86400'];

function commandsOfBatch(): string[][] {
  const keys = Array.from({ length: keysPerBatch }, (_, i) => `${prefix}${String(i).padStart(8, '0')}`);
  const take = (count: number): string[] => keys.splice(0, count);
  const sets = (some: string[], ...options: string[]) => some.map((key) => ['SET', key, 'v', ...options]);
  const [single, expiring, scripted, atomic, plain] = [take(5), take(200), take(20), take(20), take(leadingSets - 200)];
  return [
    ...sets(plain),
    ...sets(expiring, ...ttl),
    ...single.flatMap((key) => [...sets([key]), ['DEL', key]]),
    ['EVAL', script, `${scripted.length}`, ...scripted],
    ...[['MULTI'], ...sets(atomic), ['DEL', ...atomic], ['EXEC']],
    ['MSET', ...keys.flatMap((key) => [key, 'v'])],
    ['DEL', ...plain, ...expiring],
    ['UNLINK', ...keys],
    ['PING'],
  ];
}

const encoded = commandsOfBatch().map(
  (words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
);
const template = encoded.join('');
const leadingBytes = encoded.slice(0, leadingSets).join('').length;
const keyPositions = [...template.matchAll(new RegExp(`(?<=${prefix})\\d{8}`, 'g'))].map((match) => ({
  at: match.index,
  number: Number(match[0]),
}));

export class Flood {
  /** The first error of each batch that was sent again. */
  readonly errors: string[] = [];
  keys = 0;
  readonly #port: number;

  constructor(port: number) {
    this.#port = port;
  }

  /** Continues until this many keys in all are deleted. */
  async runUntil(keys: number): Promise<void> {
    await Promise.all(Array.from({ length: 4 }, () => this.#runConnection(keys)));
  }

  async #runConnection(keys: number): Promise<void> {
    const open = () => connect(this.#port, '127.0.0.1').setEncoding('latin1');
    let socket = open();
    let chunks: AsyncIterator<string> = socket[Symbol.asyncIterator]();
    const batch = Buffer.from(template);
    const read = async (): Promise<string> => (await chunks.next()).value ?? assert.fail('the connection was closed');
    const exchange = async (): Promise<string | undefined> => {
      let replies = '';
      socket.write(batch.subarray(0, leadingBytes));
      while (replies.split('\n').length <= leadingSets) replies += await read();
      socket.write(batch.subarray(leadingBytes));
      while (!replies.endsWith(lastReply)) replies += await read();
      return /^-(.*)/m.exec(replies)?.[1];
    };
    // A node closes the connection after an unknown outcome. A batch can safely be repeated.
    const send = (): Promise<string | undefined> =>
      exchange().catch((error: Error) => {
        socket.destroy();
        socket = open().on('error', () => {});
        chunks = socket[Symbol.asyncIterator]();
        return error.message;
      });
    try {
      while (this.keys < keys) {
        writeKeys(batch, this.keys);
        this.keys += keysPerBatch;
        for (let attempt = 1, error = await send(); error !== undefined; attempt += 1, error = await send()) {
          assert.ok(attempt < attemptsMax, `after ${this.keys} keys: ${error}`);
          this.errors.push(error);
          await sleep(500);
        }
      }
    } finally {
      socket.destroy();
    }
  }
}

/** `finish` is a permutation, so the keys are distinct and in random order, which is the worst case for sorted runs. */
function writeKeys(batch: Buffer, first: number): void {
  for (const { at, number } of keyPositions) {
    const bits = finish(first + number);
    for (let i = 0; i < 8; i += 1) batch[at + i] = digits[(bits >>> (4 * i)) & 15] as number;
  }
}
