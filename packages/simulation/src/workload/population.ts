import {
  type Answers,
  bornTooLateMs,
  type ClientCommand,
  collectionPageBytes,
  decodeValue,
  encodeValue,
  type Failure,
  machineVersionMax,
  type StateQuery,
  storeCommand,
  type TxnOperation,
} from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { Client } from './client.ts';

const PREFIX = 'population/';
const SESSIONS = 48;
const USERS = ['ann', 'bob', 'eve'];
const RETRY_MS = 50;

export type Sessions = Map<string, { readonly user: string | null; readonly value: unknown }>;

/** The outcome of a write cannot be determined, so the model no longer applies. */
class OutcomeLost extends Error {}

/**
 * Enough sessions to fill many blocks. One client changes them, and retries each write until it is answered, so a map
 * predicts every read exactly.
 */
export class Population {
  sessions: Sessions = new Map();
  /** IDs that were deleted since this set was last cleared, whether they existed or not. */
  readonly deleted = new Set<string>();
  readonly #world: World;
  readonly #client: Client;
  readonly #random: Random;
  #values = 0;
  #isStopped = false;
  #isModelValid = true;

  constructor(world: World, client: Client) {
    this.#world = world;
    this.#client = client;
    this.#random = world.random.clients.stream('population');
  }

  /** Repeats `step` until `stop` is called. */
  async run(step: () => Promise<void>): Promise<void> {
    try {
      while (!this.#isStopped) await step();
    } catch (error) {
      if (!(error instanceof OutcomeLost)) throw error;
      this.#isModelValid = false;
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Pauses, then makes a random change or checks a listing. */
  async step(pauseMsMax: number): Promise<void> {
    const { scheduler, profile } = this.#world;
    const random = this.#random;
    await scheduler.sleep(random.between(0, pauseMsMax));
    const dice = random.next();
    if (dice < 0.15) await this.verify(random.chance(0.5) ? random.pick(USERS) : undefined);
    else if (dice < 0.25 && profile.firstVersion === machineVersionMax) await this.#loadList();
    else await this.#change();
  }

  async audit(): Promise<void> {
    if (this.#isModelValid && this.#values > 0) for (const user of [undefined, ...USERS]) await this.verify(user);
  }

  /** Lists all sessions, or those of one user. They must equal one of the `allowed` states. */
  async verify(user?: string, allowed: readonly Sessions[] = [this.sessions]): Promise<void> {
    const filter = user === undefined ? { prefix: PREFIX } : { user };
    const { items } = await this.query({ type: 'list', filter, limit: 1_000, cursor: null, withData: true });
    const found = items.map(({ id, data }) => JSON.stringify([id, data && decodeValue(data)]));
    const problems = allowed.map((sessions) => {
      const expected = [...sessions]
        .filter(([, session]) => user === undefined || session.user === user)
        .map(([id, { value }]) => JSON.stringify([id, value]));
      const missing = expected.filter((line) => !found.includes(line));
      if (missing.length === 0 && expected.length === found.length) return undefined;
      return `missing: ${missing}; unexpected: ${found.filter((line) => !expected.includes(line))}`;
    });
    if (!problems.includes(undefined))
      throw new Violation('sessions match the model', `${JSON.stringify(filter)}: ${problems.join('\n')}`);
  }

  /** Resolves to false after a failure that `isExpected` accepts, which must mean that nothing was written. */
  async write(command: ClientCommand, isExpected?: (failure: Failure) => boolean): Promise<boolean> {
    return (await this.answer(command, isExpected)) !== undefined;
  }

  /** Like `write`. The answer is empty if the cluster has dropped it. */
  async answer(
    command: ClientCommand,
    isExpected = (_failure: Failure): boolean => false,
  ): Promise<object | undefined> {
    const outcome = await this.#client.submitUntilAnswered(command, () => this.#waitToRetry(), isExpected);
    if (outcome.ok) return outcome.answer as object;
    const { failure } = outcome;
    if (failure.code === 'RESULT_DROPPED') return {};
    // A jump of log time expires client identities and unfinished restores.
    if (this.#world.isTimeInDoubt) throw new OutcomeLost();
    if (isExpected(failure)) return undefined;
    // A node with a wrong wall clock gives a birth time that the cluster refuses, and a repeat cannot take another.
    if (this.#world.profile.faults.has('clock-jump') && isBirthRefused(failure)) throw new OutcomeLost();
    throw new Violation('valid writes succeed', `${command.type}: ${JSON.stringify(failure)}`);
  }

  /** One at a time, because a deletion of several may stop early. */
  async remove(ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      await this.write({ type: 'delete', ids: [id] });
      this.sessions.delete(id);
    }
  }

  async query<Q extends StateQuery>(query: Q): Promise<Answers[Q['type']]> {
    for (;;) {
      const answer = await this.#client.ask(query);
      if (answer !== undefined) return answer;
      await this.#waitToRetry();
    }
  }

  async #waitToRetry(): Promise<void> {
    // Clients stop before healing only if the cluster has lost data with its quorum.
    if (this.#isStopped && !this.#world.hasHealed) throw new OutcomeLost();
    await this.#world.scheduler.sleep(RETRY_MS);
  }

  async #change(): Promise<void> {
    const random = this.#random;
    const count = this.sessions.size === 0 && random.chance(0.7) ? SESSIONS / 2 : 1 + random.below(8);
    const ids = new Set(Array.from({ length: count }, () => this.#pickId()));
    const [sessions, deleted] = [new Map(this.sessions), new Set<string>()];
    const thenDo = [...ids].map((id): TxnOperation => {
      if (random.chance(sessions.has(id) ? 0.3 : 0.1)) {
        sessions.delete(id);
        deleted.add(id);
        return { type: 'delete', ids: [id] };
      }
      const [user, value] = [random.pick(USERS), this.#newValue()];
      sessions.set(id, { user, value });
      return storeCommand(id, encodeValue(value), { user });
    });
    if (!(await this.write({ type: 'txn', guards: [], thenDo, elseDo: [] }, this.#isOverBudget))) return;
    this.sessions = sessions;
    for (const id of deleted) this.deleted.add(id);
  }

  /** Gives checkpoints and restores a paged collection, sometimes of several pages, also in runs without Redis clients. */
  async #loadList(): Promise<void> {
    const id = this.#pickId();
    if (this.sessions.has(id)) return;
    const itemBytes = this.#random.chance(0.2) ? collectionPageBytes.standard / 7 : 0;
    const value = Array.from({ length: 8 }, () => this.#newValue().padEnd(itemBytes, '.'));
    const members = value.map((item) => ({ name: new Uint8Array(0), value: encodeValue(item), score: 0 }));
    const settings = { ifRevision: null, kind: 'list', base: null, ttlMs: null, tags: [] } as const;
    const isLoaded = await this.write({ type: 'load-members', id, ...settings, members }, this.#isOverBudget);
    if (isLoaded) this.sessions.set(id, { user: null, value });
  }

  readonly #isOverBudget = (failure: Failure): boolean =>
    failure.code === 'TOO_LARGE' && 'sessions.commandWorkBytes' in this.#world.profile.thresholds;

  #pickId(): string {
    return `${PREFIX}${this.#random.below(SESSIONS)}`;
  }

  #newValue(): string {
    this.#values += 1;
    return String(this.#values).padEnd(this.#random.below(40), '.');
  }
}

function isBirthRefused(failure: Failure): boolean {
  return failure.code === 'CLIENT_EXPIRED' || bornTooLateMs(failure) !== undefined;
}
