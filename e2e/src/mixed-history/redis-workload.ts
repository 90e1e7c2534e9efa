import type { Client } from '@holdfast/client';
import type { Resp, RespClient } from '../../../packages/simulation/src/redis/resp-client.ts';
import type { Random } from '../../../packages/simulation/src/world/random.ts';
import { Recorder, type Step } from './redis-recorder.ts';

type NativeClient = Pick<Client, 'get' | 'store'>;

interface RedisTarget {
  nowMs(): number;
  sleep(durationMs: number): Promise<void>;
  /** Waits between two bursts of a client. */
  pause(): Promise<void>;
  /** To any node. */
  connect(): RespClient;
  /** Through any node. Rejects if that dies. */
  withNative<T>(use: (client: NativeClient) => Promise<T>): Promise<T>;
}

interface Session {
  readonly client: RespClient;
  /** Also the key that only this connection sets. */
  readonly name: string;
}

const clients = 5;
const liveLists = 3;
const appendsPerList = 24;
/** It declares none of its keys. */
const script = `local out = {}
for i = 2, #ARGV, 2 do
  if ARGV[i] == 'read' then out[i / 2] = redis.call('get', ARGV[i + 1])
  else out[i / 2] = redis.call(ARGV[i], ARGV[i + 1], ARGV[1]) end
end
return out`;

/** Pipelines, transactions, WATCH, scripts, expiry and native writes on a few contended keys. */
export class RedisWorkload {
  readonly recorder: Recorder;
  readonly #target: RedisTarget;
  readonly #random: Random;
  readonly #written = new Set<string>();
  /** Recent keys that are set, not appended to. */
  #registers: string[] = [];
  #appends = 0;
  #names = 0;
  #isOver = false;

  constructor(target: RedisTarget, random: Random) {
    this.#target = target;
    this.#random = random;
    this.recorder = new Recorder(() => target.nowMs());
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: clients }, () => this.#runClient()));
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Reads every key that was written, which exposes lost writes. */
  async readAll(): Promise<void> {
    const steps = [this.#list(), ...this.#written].map((key): Step => ({ type: 'read', key }));
    while (!(await this.#mget(this.#connect(), steps))) await this.#target.sleep(100);
  }

  #connect(): Session {
    return { client: this.#target.connect(), name: `redis:c${this.#names++}` };
  }

  async #runClient(): Promise<void> {
    let session = this.#connect();
    for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
      if (session.client.isClosed) session = this.#connect();
      const dice = this.#random.next();
      if (dice < 0.12) await this.#appendNatively();
      else if (dice < 0.24) await this.#watch(session);
      else if (dice < 0.3) await this.#setExpiring(session);
      else await this.#pipeline(session);
    }
  }

  async #pipeline(session: Session): Promise<void> {
    const random = this.#random;
    const types = random.pick<Step['type'][]>([
      ['read'],
      ['set'],
      ['read', 'append'],
      ['read', 'read', 'append', 'append', 'set'],
    ]);
    const sent: Promise<unknown>[] = [];
    for (let left = 1 + random.below(6); left > 0 && !session.client.isClosed; left -= 1) {
      sent.push(
        this.#send(session, this.#steps(session, random.chance(0.2) ? ['read'] : types, random.pick([1, 1, 2, 4]))),
      );
      if (random.chance(0.3)) await this.#target.sleep(random.between(0, 3));
    }
    await Promise.all(sent);
  }

  #send(session: Session, steps: readonly Step[]): Promise<boolean> {
    const { client, name } = session;
    const { recorder } = this;
    if (steps.length === 1) return recorder.record(name, 'command', steps, (value) => sendSteps(client, steps, value));
    if (steps.every(({ type }) => type === 'read') && this.#random.chance(0.7)) return this.#mget(session, steps);
    if (this.#random.chance(0.6)) return recorder.record(name, 'MULTI', steps, (value) => multi(client, steps, value));
    const args = steps.flatMap(({ type, key }) => [type, key]);
    return recorder.record(name, 'EVAL', steps, (value) => client.send('EVAL', script, '0', value, ...args));
  }

  #mget({ client, name }: Session, steps: readonly Step[]): Promise<boolean> {
    return this.recorder.record(name, 'MGET', steps, () => client.send('MGET', ...steps.map(({ key }) => key)));
  }

  /** If EXEC succeeds, the earlier read counts as part of the transaction. */
  async #watch(session: Session): Promise<void> {
    const { client, name } = session;
    const key = this.#readable();
    const [watching, seen] = await Promise.all([client.send('WATCH', key), client.send('GET', key)]);
    if (watching !== 'OK' || seen instanceof Error || seen === undefined) {
      await client.send('UNWATCH');
      return;
    }
    const steps = this.#steps(session, ['append', 'read'], 2);
    await this.recorder.record(name, 'WATCH', [{ type: 'read', key }, ...steps], async (value) => {
      const replies = await multi(client, steps, value);
      return Array.isArray(replies) ? [seen, ...replies] : replies;
    });
  }

  async #setExpiring({ client, name }: Session): Promise<void> {
    const key = `redis:ttl${this.#names++}`;
    const options = ['PX', String(1 + this.#random.below(1_000)), ...this.#random.pick([[], ['NX']])];
    if (
      !(await this.recorder.record(name, 'PX', [{ type: 'set', key }], (value) =>
        client.send('SET', key, value, ...options),
      ))
    )
      return;
    this.recorder.allowExpiry(key);
    this.#noteRegister(key);
  }

  async #appendNatively(): Promise<void> {
    const key = this.#list();
    this.#written.add(key);
    const append = async (client: NativeClient, value: string): Promise<Resp> => {
      const found = await client.get<string>(key);
      const data = (found?.data ?? '') + value;
      await client.store(key, data, found === undefined ? { ifAbsent: true } : { ifRevision: found.metadata.revision });
      return data.length;
    };
    await this.recorder.record(`native${this.#names++}`, 'native', [{ type: 'append', key }], (value) =>
      this.#target
        .withNative((client) => append(client, value))
        .catch((error) => (error?.code === 'CONFLICT' ? null : undefined)),
    );
  }

  #steps({ name }: Session, types: readonly Step['type'][], count: number): Step[] {
    const written = new Set<string>();
    return Array.from({ length: count }, (): Step => {
      const type = this.#random.pick(types);
      if (type === 'read') return { type, key: this.#readable() };
      const key = type === 'set' ? name : this.#list();
      if (written.has(key)) return { type: 'read', key };
      written.add(key);
      this.#written.add(key);
      if (type === 'set') this.#noteRegister(key);
      else this.#appends += 1;
      return { type, key };
    });
  }

  #noteRegister(key: string): void {
    this.#registers = [...this.#registers.filter((other) => other !== key).slice(-3), key];
  }

  #list(): string {
    return `redis:list${Math.floor(this.#appends / appendsPerList) + this.#random.below(liveLists)}`;
  }

  #readable(): string {
    return this.#registers.length > 0 && this.#random.chance(0.4) ? this.#random.pick(this.#registers) : this.#list();
  }
}

function sendSteps(client: RespClient, steps: readonly Step[], value: string): Promise<Resp> {
  return Promise.all(
    steps.map(({ type, key }) => (type === 'read' ? client.send('GET', key) : client.send(type, key, value))),
  );
}

function multi(client: RespClient, steps: readonly Step[], value: string): Promise<Resp> {
  void client.send('MULTI');
  void sendSteps(client, steps, value);
  return client.send('EXEC');
}
