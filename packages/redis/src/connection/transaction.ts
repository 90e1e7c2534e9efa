import type { Requester } from '@holdfast/frontend';
import type { Call } from '../commands/call.ts';
import { requestBytesMax } from '../protocol/limits.ts';
import { nullList, ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { type Keyspace, notLoaded } from '../work/keyspace.ts';
import { replyErrorOf } from '../work/problems.ts';
import type { Task } from '../work/worker.ts';

/** Many may be about few keys. */
const stepsMax = 65_536;

/** One thing between MULTI and EXEC. */
type Step = Pick<Call, 'run' | 'ids' | 'isRead'>;

/** Keeps the place of a command that is not about keys. */
const gap: Step = { run: () => null, ids: [], isRead: true };

/** What was asked between MULTI and EXEC: all of it is done at one moment, or nothing. */
export class Transaction implements Task {
  readonly requester: Requester;
  readonly needs = 'data';
  blockers = 0;
  onSettled: (reply: Reply) => void = () => {};
  /** Something was refused already: nothing will be done. */
  isBroken = false;
  /** A SELECT within holds only when it is done. */
  readonly databaseBefore: number;
  readonly #steps: Step[] = [];
  /** By their places among the steps. */
  readonly #afterwards = new Map<number, () => Reply | Promise<Reply>>();
  #sizeBytes = 0;
  #watched: ReadonlyMap<string, number | null> = new Map();
  #ids: readonly string[] = [];

  constructor(requester: Requester, databaseBefore: number) {
    this.requester = requester;
    this.databaseBefore = databaseBefore;
  }

  /** @throws {ReplyError} when it holds more than can be written in one step */
  add(step: Step, sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    if (this.#steps.length >= stepsMax || this.#sizeBytes > requestBytesMax) {
      throw new ReplyError(`ERR the transaction exceeds the limit of ${stepsMax} commands or ${requestBytesMax} bytes`);
    }
    this.#steps.push(step);
  }

  /** What is not about keys must happen once, and only if the transaction does. Steps may be run again. */
  addAfterwards(run: () => Reply | Promise<Reply>, sizeBytes: number): void {
    this.add(gap, sizeBytes);
    this.#afterwards.set(this.#steps.length - 1, run);
  }

  get isOnlyAboutKeys(): boolean {
    return this.#afterwards.size === 0;
  }

  /** The keys are written: does the rest, and fills in its replies. */
  async finish(replies: Reply[]): Promise<Reply> {
    for (const [at, run] of this.#afterwards) {
      try {
        replies[at] = await run();
      } catch (error) {
        replies[at] = replyErrorOf(error, true);
      }
    }
    return replies;
  }

  /**
   * Nothing more will be added.
   * @param watched if one of these keys has changed since, nothing is done
   */
  seal(watched: ReadonlyMap<string, number | null>): void {
    this.#watched = watched;
    this.#ids = [...new Set([...watched.keys(), ...this.#steps.flatMap(({ ids }) => ids)])];
  }

  get ids(): readonly string[] {
    return this.#ids;
  }

  get isRead(): boolean {
    return this.#steps.every(({ isRead }) => isRead);
  }

  /** What others do with a watched key must not come between. */
  get isBatched(): boolean {
    return this.#ids.length === 1 && this.#watched.size === 0;
  }

  run(keyspace: Keyspace): Reply {
    for (const [id, revision] of this.#watched) if (keyspace.revision(id) !== revision) return nullList;
    return this.#steps.map((step) => {
      try {
        return step.run(keyspace);
      } catch (error) {
        // As in Redis, what fails does not undo what went before.
        if (error === notLoaded || !(error instanceof ReplyError)) throw error;
        return error;
      }
    });
  }
}

/** Remembers how some keys are, for the transaction that follows. */
export class Watch implements Task {
  readonly requester: Requester;
  readonly needs = 'metadata';
  readonly isRead = true;
  readonly isBatched = false;
  readonly ids: readonly string[];
  blockers = 0;
  onSettled: (reply: Reply) => void = () => {};
  readonly #watched: Map<string, number | null>;

  constructor(requester: Requester, ids: readonly string[], watched: Map<string, number | null>) {
    this.requester = requester;
    this.ids = [...new Set(ids)];
    this.#watched = watched;
  }

  run(keyspace: Keyspace): Reply {
    const revisions = this.ids.map((id) => [id, keyspace.revision(id)] as const);
    // Who watches a key already goes on from where it was.
    for (const [id, revision] of revisions) if (!this.#watched.has(id)) this.#watched.set(id, revision);
    return ok;
  }
}
