import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { checkConfig, type NodeConfig } from '../src/config.ts';

const plain: NodeConfig = { dataDirectory: '/data', join: [], log: () => {} };
const token = new Uint8Array(16);

function textOf(given: Partial<NodeConfig>): string {
  return JSON.stringify({ ...given, ...('token' in given ? { token: '…' } : {}) });
}

describe('the configuration of a node', () => {
  for (const given of [
    {},
    { listen: '127.0.0.1:7400' },
    { listen: '127.8.1.1:0' },
    { listen: 'localhost:7400' },
    { listen: '[::1]:7400' },
    { listen: '0.0.0.0:7400', token },
    { listen: '10.0.0.1:7400', token, advertise: 'node1.example:7400' },
    { redis: { listen: '[::]:6379', sentinel: '[::]:26379', plaintext: true }, token },
    { redis: { listen: '[::]:6379', sentinel: '[::]:26379', certificateFile: 'cert', keyFile: 'key' }, token },
    { shards: 1 },
    { shards: 4_096 },
    { logKeepBytes: 1_048_576 },
    { cleanupIntervalMs: 0 },
    { cleanupIntervalMs: 24 * 86_400_000 },
    { leaseReads: true },
    { uncommittedBytesMax: 4 * 1_048_576, unappliedBytesMax: 4 * 1_048_576 },
    { name: 'n1' },
    { name: 'A-node_1.example' },
  ] satisfies Partial<NodeConfig>[]) {
    it(`may be ${textOf(given)}`, () => checkConfig({ ...plain, ...given }));
  }

  for (const [given, problem, hint] of [
    [{ listen: '0.0.0.0:7400' }, /would allow unauthenticated remote access/, /--token-file/],
    [{ listen: '[::]:7400' }, /unauthenticated remote access/, /--token-file/],
    [{ listen: '127.0.0.1.example.com:7400' }, /unauthenticated remote access/, /--token-file/],
    [{ listen: 'localhost.example:7400' }, /unauthenticated remote access/, /--token-file/],
    [
      { redis: { listen: '[::]:6379' }, token },
      /Redis port \[::\]:6379 .* plaintext/,
      /--redis-cert.*--redis-plaintext/,
    ],
    [{ redis: { listen: 'n1:6379', plaintext: false }, token }, /Redis port n1:6379/, /--redis-plaintext/],
    [
      { redis: { listen: '[::1]:6379', sentinel: '0.0.0.0:26379' } },
      /Sentinel port 0.0.0.0:26379/,
      /--redis-plaintext/,
    ],
    [{ advertise: 'node1:0' }, /port 0/, /the port/],
    [{ uncommittedBytesMax: 4_194_303 }, /4194303 bytes/, /4M/],
    [{ unappliedBytesMax: 5.5e6 + 0.5 }, /5500000.5 bytes/, /4M/],
    [{ redis: { listen: 'localhost:0', caches: [{ database: 0, sizeBytesMax: 9 }] } }, /database 0/, /sessions/],
    [{ redis: { listen: 'localhost:0', caches: [{ database: 1, sizeBytesMax: 0 }] } }, /cache 1/, /positive/],
    [{ shards: 0 }, /invalid --shards: 0/, /from 1 to 4096/],
    [{ shards: 4_097 }, /invalid --shards: 4097/, /from 1 to 4096/],
    [{ shards: 1.5 }, /invalid --shards: 1.5/, /integer/],
    [{ shards: Number.NaN }, /invalid --shards: NaN/, /integer/],
    [{ logKeepBytes: 1_000 }, /invalid --log-keep-size: 1000 bytes/, /at least 1M/],
    [{ sessionMemoryBytes: 1_000 }, /invalid --session-memory: 1000 bytes/, /at least 1M/],
    [{ memoryBytesMax: 512 }, /invalid --max-memory: 512 bytes/, /at least 192M/],
    [{ cleanupIntervalMs: -1 }, /invalid --cleanup-interval: -1/, /10s/],
    [{ tickMs: Number.NaN }, /invalid tickMs: NaN/, /milliseconds/],
    [{ backupEveryMs: -1 }, /invalid backupEveryMs: -1/, /milliseconds/],
    // A timer cannot wait that long: it would fire at once, for ever.
    [{ cleanupIntervalMs: 2 ** 31 }, /invalid --cleanup-interval: 2147483648/, /at most 24d/],
    [{ name: '' }, /"" is not a valid node name/, /letters/],
    [{ name: '-n' }, /"-n" is not a valid node name/, /letters/],
    [{ name: 'n'.repeat(64) }, /is not a valid node name/, /1 to 63/],
    [{ name: 'a b' }, /"a b" is not a valid node name/, /letters/],
  ] satisfies [Partial<NodeConfig>, RegExp, RegExp][]) {
    it(`may not be ${textOf(given)}`, () => {
      assert.throws(
        () => checkConfig({ ...plain, ...given }),
        (error) => {
          assert.ok(error instanceof RequestError && error.failure.code === 'VALIDATION');
          assert.match(error.failure.problem, problem);
          assert.match(error.failure.hint, hint);
          return true;
        },
      );
    });
  }
});
