/**
 * Runs the SESSION commands that applications send with every request or login. They are native operations, and so cannot
 * join a batch of the pipeline. If each ran alone, a process with one connection would serve one request at a time.
 *
 * So a command first does what it can early, usually a read, once the earlier commands on its key or its user have ended.
 * If that does not settle it, it waits for all earlier commands, except that creations overlap, and so do endings.
 * Later commands of the pipeline wait for it in either case.
 */
import { Threshold } from '@holdfast/base';
import { Requester } from '@holdfast/frontend';
import { timeouts } from '@holdfast/protocol';
import type { Call } from '../commands/call.ts';
import type { Database, DatabaseCommand } from '../commands/definition.ts';
import { discarded, type Pipeline } from '../execution/pipeline.ts';
import { replyErrorOf } from '../execution/problems.ts';
import type { Reply } from '../protocol/reply.ts';
import type { Settle } from './responder.ts';

/** Commands that can reach keys which they do not declare, or which are in another database. */
const reachesOtherKeys = /^(eval|sort|copy$|move$)/;

/** Each creation or ending is a request with its own timeout, so a long pipeline would time out if it started them all at once. */
const overlappingCreations = new Threshold('redis.overlappingCreations', 32, [1, 1]);

export interface SessionCall {
  readonly command: DatabaseCommand;
  readonly args: readonly Buffer[];
  /** The ID of its key. */
  readonly id: string;
  readonly database: Database;
  readonly settle: Settle;
}

type Done = Promise<unknown> | undefined;

export class SessionQueue {
  readonly #pipeline: Pipeline;
  readonly #wake: () => void;
  /** The last unfinished command on each key, and for each user. */
  readonly #lastOnKey = new Map<string, Done>();
  readonly #lastOfUser = new Map<string | undefined, Done>();
  /** The latest creations and endings, oldest first. */
  readonly #overlapping: Done[] = [];
  #all: Done;
  /** The name of the last command, and the commands before the unbroken series of those with this name. */
  #seriesName = '';
  #beforeSeries: Done;
  #earlyRequester: Requester | undefined;
  #isDiscarded = false;

  constructor(pipeline: Pipeline, wake: () => void) {
    this.#pipeline = pipeline;
    this.#wake = wake;
  }

  add(call: SessionCall): void {
    const { id, args, command } = call;
    const user = command.name === 'session.end' ? undefined : args[2]?.toString('latin1', 0, 64);
    const overlaps = command.name === 'session.create' || command.name === 'session.end';
    if (command.name !== this.#seriesName) [this.#seriesName, this.#beforeSeries] = [command.name, this.#all];
    const hold = this.#pipeline.hold();
    const related = [this.#lastOnKey.get(id), this.#lastOfUser.get(user)];
    if (overlaps && overlappingCreations.isReachedBy(this.#overlapping.length)) related.push(this.#overlapping.shift());
    const settle = (reply: Reply): void => {
      if (this.#lastOnKey.get(id) === done) this.#lastOnKey.delete(id);
      if (this.#lastOfUser.get(user) === done) this.#lastOfUser.delete(user);
      call.settle(reply);
    };
    const running = this.#run(call, hold, related, overlaps ? this.#beforeSeries : this.#all);
    const done: Promise<void> = running.then(settle, (error) => settle(replyErrorOf(error, false)));
    this.#lastOnKey.set(id, done);
    if (user !== undefined) this.#lastOfUser.set(user, done);
    const all: Promise<void> = (this.#all?.then(() => done) ?? done).then(() => {
      if (this.#all === all) this.#all = undefined;
      this.#pipeline.release(hold);
      this.#wake();
    });
    this.#all = all;
    if (overlaps) this.#overlapping.push(done);
  }

  /** Fails the commands that have not started. */
  discard(): void {
    this.#isDiscarded = true;
  }

  async #run(
    { command, args, id, database }: SessionCall,
    hold: number,
    related: Done[],
    earlier: Done,
  ): Promise<Reply> {
    for (const other of related) if (other !== undefined) await other;
    if (command.runEarly !== undefined) {
      await this.#pipeline.finished(hold, (call) => mayReach(call, id));
      if (this.#isDiscarded) return discarded.reply;
      const reply = await command.runEarly({ ...database, requester: this.#withoutSender(database.requester) }, args);
      if (reply !== undefined) return reply;
    }
    await earlier;
    await this.#pipeline.finished(hold, () => true);
    return this.#isDiscarded ? discarded.reply : command.run(database, args);
  }

  /** Each response would restart the client's wait, although the client may be giving up on an earlier write. */
  #withoutSender({ service, principal }: Requester): Requester {
    if (this.#earlyRequester?.principal !== principal)
      this.#earlyRequester = new Requester(service, principal, service.totalWaitMs(timeouts.redisMs));
    return this.#earlyRequester;
  }
}

function mayReach({ keys, command }: Call, id: string): boolean {
  return keys.length === 0 || keys.includes(id) || reachesOtherKeys.test(command.name);
}
