import type { Requester } from '@holdfast/frontend';
import type { Call } from '../commands/call.ts';
import type { DatabaseCommand, ScanPlaces } from '../commands/definition.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Subject } from '../subject.ts';
import { Lanes } from './lanes.ts';
import { type Task, Worker } from './worker.ts';

/** Tasks that are open for all connections together: from then on each connection gets little at once. */
const busyTasks = 8_192;

/** The keys that the cluster holds, for all connections of this node. */
export class KeysOfCluster {
  readonly #places: ScanPlaces;
  readonly #lanes: Lanes<Task>;
  #open = 0;

  constructor(node: Pick<Subject, 'soon' | 'timeMs'>, places: ScanPlaces) {
    this.#places = places;
    const worker = new Worker(node);
    this.#lanes = new Lanes(node.soon, (tasks, onDone) => {
      worker.do(tasks, () => {
        this.#open -= tasks.length;
        onDone();
      });
    });
  }

  get isBusy(): boolean {
    return this.#open > busyTasks;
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
    if (inParts === undefined) throw new ReplyError(`ERR '${call.command.name}' cannot be done in parts`);
    return inParts.run(call);
  }

  async runOnDatabase(
    requester: Requester,
    command: DatabaseCommand,
    number: number,
    args: readonly Buffer[],
  ): Promise<Reply> {
    return command.run({ requester, number, places: this.#places }, args);
  }
}
