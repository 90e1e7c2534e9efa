/**
 * Detects other clients' writes, flushes and evictions on the target. It compares the server's command statistics with
 * the export's own write count, so it needs no marker keys in Redis.
 */
import { createHash } from 'node:crypto';
import { invalid } from '@holdfast/protocol';
import type { RedisCommand, RedisConnection, RedisReply } from '../redis/connection.ts';
import { RedisFull } from '../redis/errors.ts';
import { callsOf, readInfo } from '../redis/server.ts';

interface Counters {
  readonly runId: string | undefined;
  readonly writes: number;
  readonly flushes: number;
  readonly evictions: number;
}

const flushCommands = new Set(['flushall', 'flushdb', 'swapdb']);
const restarted = { writes: 0, flushes: 0, evictions: 0 };
const UNSEEN_WRITES = 'INFO commandstats of Redis does not show whether another client has written';
const UNSEEN_EVICTIONS = 'INFO stats of Redis does not show whether keys were evicted';
/** If COMMAND is unavailable, most commands outside this list count as writes. An omission at worst stops the export. */
const harmlessCommands = new Set(
  `acl auth client cluster command config echo hello info latency memory module ping quit role select slowlog time
  bgrewriteaof bgsave lastsave psync replconf save sync wait discard exec multi unwatch watch eval evalsha script
  psubscribe publish punsubscribe subscribe unsubscribe dbsize exists keys object pexpiretime pttl scan ttl type
  get getrange mget strlen hexists hget hgetall hkeys hlen hmget hscan hvals lindex llen lrange
  scard sismember smembers sscan zcard zcount zrange zrangebyscore zscan zscore xinfo xlen xpending xrange xread xrevrange`.split(
    /\s+/,
  ),
);

/** The guard outlives connections, so that it notices writes during an outage too. */
export class TargetGuard {
  readonly #exportName: string;
  #isWrite: ((command: string) => boolean) | undefined;
  #last: Counters | undefined;
  /** Write commands sent since the counters in `#last` were read. Redis may have rejected or lost some. */
  #sent = 0;
  hasForeignWrites = false;
  /** The Redis version, such as 6.2. */
  version = 0;
  /** Warnings about writes or evictions that cannot be detected, because the server lacks the statistics. */
  readonly blindSpots = new Set<string>();

  /** @param exportName identifies the source cluster, database and key prefix */
  constructor(exportName: string) {
    this.#exportName = exportName;
  }

  readonly onSend = (commands: readonly RedisCommand[]): void => {
    for (const [name] of commands) if (this.#isWrite?.(String(name).toLowerCase())) this.#sent += 1;
  };

  /**
   * @returns whether a database was flushed or swapped since the last check
   * @throws {RedisFull} if keys were evicted
   */
  async check(connection: RedisConnection): Promise<boolean> {
    const now = await this.#read(connection);
    const last = this.#last === undefined ? now : this.#last.runId === now.runId ? this.#last : restarted;
    this.hasForeignWrites ||= now.writes > last.writes + (last === restarted ? 0 : this.#sent);
    // The statistics are unreliable if they were reset, or do not count even the export's own writes.
    const isUncounted = now.writes < last.writes || (now.writes === 0 && this.#sent > 0);
    if (isUncounted && last !== restarted) this.blindSpots.add(UNSEEN_WRITES);
    [this.#last, this.#sent] = [now, 0];
    if (now.evictions > last.evictions)
      throw new RedisFull(`Redis at ${connection.address} is out of memory, and has evicted keys`);
    return now.flushes > last.flushes;
  }

  /**
   * Records in Redis that no other client has written during this export, so that the next run may overwrite the keys
   * without --replace. The record is a cached script that is never run: unlike a key, it can be stored when memory is
   * full, is invisible to SCAN, and is lost in a restart together with the statistics.
   * @param ownsStreams also record that the next run may overwrite every selected stream
   */
  async leaveReceipt(connection: RedisConnection, ownsStreams: boolean): Promise<void> {
    await this.check(connection).catch((error: unknown) => {
      if (!(error instanceof RedisFull)) throw error;
    });
    if (this.hasForeignWrites || this.blindSpots.size > 0) return;
    await connection.tryCall(['SCRIPT', 'LOAD', this.#receipt('export')]);
    if (ownsStreams) await connection.tryCall(['SCRIPT', 'LOAD', this.#receipt('streams')]);
  }

  /** Whether a run with the same `exportName` left a receipt, and Redis's write count was unchanged at the last `check`. */
  async hasReceipt(connection: RedisConnection, subject: 'export' | 'streams' = 'export'): Promise<boolean> {
    const reply = await connection.tryCall(['SCRIPT', 'EXISTS', sha1(this.#receipt(subject))]);
    return this.blindSpots.size === 0 && Array.isArray(reply) && reply[0] === 1;
  }

  #receipt(subject: string): string {
    return `return 'holdfast ${subject} ${sha1(JSON.stringify([this.#exportName, this.#last?.runId, this.#last?.writes]))}'`;
  }

  async #read(connection: RedisConnection): Promise<Counters> {
    this.#isWrite ??= await readWriteCommands(connection);
    const info = await readInfo(connection, 'server', 'stats', 'commandstats');
    if (info === undefined) throw invalid(`Redis at ${connection.address} rejected INFO`, 'grant the Redis user +info');
    this.version = Number.parseFloat(info.get('redis_version') ?? '');
    const calls = callsOf(info);
    if (calls.size === 0) this.blindSpots.add(UNSEEN_WRITES);
    if (!info.has('evicted_keys')) this.blindSpots.add(UNSEEN_EVICTIONS);
    let [writes, flushes] = [0, 0];
    for (const [name, count] of calls) {
      if (flushCommands.has(name)) flushes += count;
      else if (this.#isWrite(name.replace(/^xgroup\|.*/, 'xgroup'))) writes += count;
    }
    return { runId: info.get('run_id'), writes, flushes, evictions: Number(info.get('evicted_keys') ?? 0) };
  }
}

async function readWriteCommands(connection: RedisConnection): Promise<(command: string) => boolean> {
  const reply = await connection.tryCall(['COMMAND']);
  const commands = Array.isArray(reply) ? (reply as readonly [Buffer, number, RedisReply[]][]) : [];
  const writes = new Set(
    commands.flatMap(([name, , flags]) => (flags.includes('write') ? String(name).toLowerCase() : [])),
  );
  // From Redis 7 on, XGROUP itself has no `write` flag, although its subcommands do.
  if (writes.size > 0) writes.add('xgroup');
  // Without COMMAND, any name outside `harmlessCommands` counts as a write. Subcommands and module commands (names with
  // `|` or `.`) are exempt, because that list does not cover them.
  return (command) => (writes.size > 0 ? writes.has(command) : !harmlessCommands.has(command) && !/\W/.test(command));
}

function sha1(text: string): string {
  return createHash('sha1').update(text).digest('hex');
}
