import { uptime } from 'node:os';
import { ElapsedTime } from '@holdfast/base';
import type { RedisConnection } from './redis/connection.ts';

/** Unlike `performance.now()`, this clock advances while the machine is suspended. */
export const elapsed = new ElapsedTime({
  awakeMs: () => performance.now(),
  uptimeMs: () => uptime() * 1_000,
  wallMs: () => Date.now(),
});

/** The clock by which a Redis server expires its keys. */
export class RedisClock {
  readonly #connection: RedisConnection;
  /** The server's clock minus `elapsed`. Until the server tells its time, this machine's wall clock stands in. */
  #offsetMs = Date.now() - elapsed.nowMs();

  constructor(connection: RedisConnection) {
    this.#connection = connection;
  }

  get nowMs(): number {
    return elapsed.nowMs() + this.#offsetMs;
  }

  /**
   * Corrects the offset with TIME. The server read its clock between the request and the reply, so the true offset is
   * in [time - received, time - sent]. The estimate changes only if it is outside this range. A slow reply merely
   * widens the range, and so adds no error.
   */
  async synchronize(): Promise<void> {
    const sentMs = elapsed.nowMs();
    const reply = await this.#connection.tryCall(['TIME']);
    if (!Array.isArray(reply)) return;
    const timeMs = Number(reply[0]) * 1_000 + Number(reply[1]) / 1_000;
    this.#offsetMs = Math.min(Math.max(this.#offsetMs, timeMs - elapsed.nowMs()), timeMs - sentMs);
  }
}
