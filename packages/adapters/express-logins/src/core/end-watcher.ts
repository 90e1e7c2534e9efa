/**
 * Finds the watched logins that have ended. An invalidation, a reconnection or a new watch only makes a key due for an `EXISTS`, whose reply
 * decides. So an outage ends nothing, and a lost message hides nothing.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OwnConnection } from './connection.ts';
import { explained, misconfigured, unavailable } from './errors.ts';
import type { LoginsApiOptions } from './options.ts';
import type { Login, Records } from './records.ts';

type Connection = Pick<OwnConnection, 'isUsable' | 'send' | 'close'>;

/** Also paces the reads of a lagging server, which invalidates each of them at once. */
const ROUND_MS = 100;
const ROUNDS_PER_PING = 5;
/** A connection is replaced after this long without a reply. The time then doubles, so that a slow server is still heard. */
const SILENCE_MS = 1_000;
/** Outlasts the proxy's timeout. */
const SILENCE_MS_MAX = 10_000;
/** A connection that has lasted this many rounds gets the shortest time again. */
const HEALTHY_ROUNDS = 600;
const BATCH = 1_000;
const POLLING =
  'Holdfast logins: onEnd reads every watched login twice a second, because the package redis is older than 5.9. Upgrade it to avoid that load.';

export class EndWatcher {
  readonly #records: Records;
  readonly #url: string | undefined;
  readonly #log: (message: string) => void;
  /** For each watched key, what its end calls. */
  readonly #watches = new Map<string, Set<() => void>>();
  readonly #due = new Set<string>();
  /** Set while `#run` is running. */
  #connection: Connection | undefined;
  /** The last failure that was logged since the last successful round. */
  #warning = '';
  #silenceMs = SILENCE_MS;
  #hasWarnedOfPolling = false;

  constructor(records: Records, { url, log = console.warn }: Pick<LoginsApiOptions, 'url' | 'log'>) {
    this.#records = records;
    this.#url = url;
    this.#log = log;
  }

  /** An empty chain has ended already. @returns a function that stops watching */
  watch(chain: readonly Login[], callback: () => unknown): () => void {
    if (this.#url === undefined)
      throw misconfigured('onEnd needs the option url, because it opens its own connection.');
    if (typeof callback !== 'function') throw misconfigured('onEnd needs a function to call.');
    const keys = chain.map((login) => this.#records.keyOf(login));
    let calling: NodeJS.Immediate | undefined;
    const stop = (): void => {
      clearImmediate(calling);
      for (const key of keys) {
        const watches = this.#watches.get(key);
        if (watches?.delete(fire) && watches.size === 0) this.#watches.delete(key);
      }
    };
    const fire = (): void => {
      stop();
      // As in a timer, a callback's exception is the application's, and keeps no other callback from running.
      calling = setImmediate(callback);
    };
    for (const key of keys) {
      this.#watches.set(key, (this.#watches.get(key) ?? new Set<() => void>()).add(fire));
      this.#due.add(key);
    }
    if (keys.length === 0) fire();
    else if (this.#connection === undefined) void this.#run(this.#url);
    return stop;
  }

  close(): void {
    this.#watches.clear();
    this.#connection?.close();
  }

  readonly #invalidate = (key: Buffer | null): void => {
    for (const one of key === null ? this.#watches.keys() : [String(key)])
      if (this.#watches.has(one)) this.#due.add(one);
  };

  /** Keeps a connection while anything is watched. */
  async #run(url: string): Promise<void> {
    while (this.#watches.size > 0) {
      const connection: Connection =
        url === 'memory://'
          ? { isUsable: true, send: (words) => this.#records.send(...words), close() {} }
          : new OwnConnection(url, this.#invalidate);
      this.#connection = connection;
      await this.#follow(connection).catch((failure) => this.#warn(explained(failure).message));
      connection.close();
      if (this.#watches.size > 0) await sleep(ROUND_MS);
    }
    this.#due.clear();
    this.#connection = undefined;
  }

  /**
   * The reads must use the tracking connection. Only then does a server that may miss a change invalidate them. Without invalidations,
   * as with `memory://` and an older node-redis, every key is read again in place of a ping.
   */
  async #follow(connection: Connection): Promise<void> {
    // node-redis turns tracking on if it reports invalidations, but not in broadcast mode.
    const [redirect] = await this.#send(connection, [['CLIENT', 'GETREDIR']]);
    const isTracking = redirect === 0;
    if (isTracking) {
      await this.#send(connection, [
        ['CLIENT', 'TRACKING', 'OFF'],
        ['CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', this.#records.prefix],
      ]);
    } else if (redirect === -1 && !this.#hasWarnedOfPolling) {
      this.#hasWarnedOfPolling = true;
      this.#log(POLLING);
    }
    this.#invalidate(null);
    for (let round = 1; this.#watches.size > 0 && connection.isUsable; round += 1) {
      const due = [...this.#due].filter((key) => this.#watches.has(key));
      this.#due.clear();
      while (due.length > 0) {
        const keys = due.splice(0, BATCH);
        const replies = await this.#send(
          connection,
          keys.map((key) => ['EXISTS', key]),
        );
        for (const key of keys.filter((_, at) => replies[at] === 0))
          for (const fire of this.#watches.get(key) ?? []) fire();
      }
      if (round % ROUNDS_PER_PING === 0) {
        if (isTracking) await this.#send(connection, [['PING']]);
        else this.#invalidate(null);
      }
      if (round % HEALTHY_ROUNDS === 0) this.#silenceMs = SILENCE_MS;
      this.#warning = '';
      await sleep(ROUND_MS);
    }
  }

  /** Fails if the replies stop coming. */
  #send(connection: Connection, commands: readonly string[][]): Promise<unknown[]> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(unavailable(`no reply within ${this.#silenceMs / 1_000} s`));
        this.#silenceMs = Math.min(2 * this.#silenceMs, SILENCE_MS_MAX);
      }, this.#silenceMs);
      const replies = commands.map((words) => connection.send(words).finally(() => timer.refresh()));
      Promise.all(replies).then(resolve, reject);
      void Promise.allSettled(replies).then(() => clearTimeout(timer));
    });
  }

  #warn(problem: string): void {
    if (problem !== this.#warning && this.#watches.size > 0)
      this.#log(`${problem.replace(/\.?$/, '.')} Meanwhile, onEnd keeps trying, and reports no logout.`);
    this.#warning = problem;
  }
}
