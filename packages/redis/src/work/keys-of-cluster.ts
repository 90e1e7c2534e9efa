import type { ClientApi } from '@holdfast/client';
import type { Call } from '../commands/call.ts';
import type { DatabaseCommand, ScanPlaces } from '../commands/definition.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Subject } from '../subject.ts';
import { Lanes } from './lanes.ts';
import { type Task, Worker } from './worker.ts';

/**
 * Clients of the cluster that all connections share: connecting costs the cluster nothing. Each has so many writes on
 * their way at most, and answers of transactions that the cluster keeps for it.
 */
const clientsMax = 4;
/** What one client sends in a turn shares a frame. */
const usesInTurn = 64;
/** Tasks that are open for all connections together: from then on each connection gets little at once. */
const busyTasks = 8_192;
const startTimeoutMs = 3_000;
const pollMs = 50;

type NodeOfKeys = Pick<Subject, 'openClient' | 'soon' | 'timeMs' | 'submitQuery' | 'submitWrite'>;

/** The keys that the cluster holds, for all connections of this node. */
export class KeysOfCluster {
  readonly #node: NodeOfKeys;
  readonly #clients: ClientApi[] = [];
  readonly #places: ScanPlaces;
  readonly #lanes: Lanes<Task>;
  #starting: Promise<void> | undefined;
  #turn = 0;
  #open = 0;

  constructor(node: NodeOfKeys, places: ScanPlaces) {
    this.#node = node;
    this.#places = places;
    const worker = new Worker(() => this.#nextClient(), node);
    this.#lanes = new Lanes(node.soon, (tasks, onDone) => {
      const done = () => {
        this.#open -= tasks.length;
        onDone();
      };
      if (this.#clients.length > 0) worker.do(tasks, done);
      else void this.#untilReady().then(() => worker.do(tasks, done));
    });
  }

  get isBusy(): boolean {
    return this.#open > busyTasks;
  }

  /** Whether the node has served already. */
  get isReady(): boolean {
    try {
      this.#nextClient();
      return true;
    } catch {
      return false;
    }
  }

  enter(task: Task): void {
    this.#open += 1;
    this.#lanes.enter(task);
  }

  do(task: Task): Promise<Reply> {
    return new Promise((resolve) => {
      task.onSettled = resolve;
      this.enter(task);
    });
  }

  async runInParts(call: Call): Promise<Reply> {
    const { inParts } = call.command;
    await this.#untilReady();
    if (inParts === undefined) throw new ReplyError(`ERR '${call.command.name}' cannot be done in parts`);
    return inParts.run(this.#nextClient(), call);
  }

  async runOnDatabase(command: DatabaseCommand, number: number, args: readonly Buffer[]): Promise<Reply> {
    await this.#untilReady();
    return command.run({ client: this.#nextClient(), number, places: this.#places }, args);
  }

  /** A node that starts is served by and by: until then, who asks is kept waiting for a while. */
  #untilReady(): Promise<void> {
    this.#starting ??= this.#poll().finally(() => {
      this.#starting = undefined;
    });
    return this.#starting;
  }

  async #poll(): Promise<void> {
    for (let waitedMs = 0; !this.isReady && waitedMs < startTimeoutMs; waitedMs += pollMs) {
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  /** Each in its turn. @throws {RequestError} NOT_READY */
  #nextClient(): ClientApi {
    if (this.#clients.length < clientsMax) this.#clients.push(this.#node.openClient());
    this.#turn = (this.#turn + 1) % (this.#clients.length * usesInTurn);
    const client = this.#clients[Math.floor(this.#turn / usesInTurn)];
    if (client === undefined) throw new Error('there is no client for the keys');
    return client;
  }
}
