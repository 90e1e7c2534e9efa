import { setImmediate } from 'node:timers/promises';
import type { Requester } from '@holdfast/frontend';
import { limits } from '@holdfast/protocol';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Subject } from '../subject.ts';
import { commit } from './commit.ts';
import { Keyspace, type Loaded, notLoaded } from './keyspace.ts';
import type { Job } from './lanes.ts';
import { getString, type PlainSet, setString } from './plain-strings.ts';
import { isOwnFault, replyErrorOf } from './problems.ts';
import { Reading } from './reading.ts';

/** A command on some keys. */
export interface Task extends Job {
  readonly requester: Requester;
  /** It changes nothing, whatever it finds. */
  readonly isRead: boolean;
  /** Its reply is the string of its one key. */
  readonly isGet?: boolean;
  /** It does nothing but this to its one key, and says OK. */
  readonly plainSet?: PlainSet | undefined;
  /** What it needs of its keys at first: nothing, the metadata, or the data too. */
  readonly needs: 'nothing' | 'metadata' | 'data';
  /**
   * Works it out. It may be run again, on newer keys: only the last run counts.
   * @throws {ReplyError}
   */
  run(keyspace: Keyspace): Reply;
  /** Whoever asked sets it. */
  onSettled: (reply: Reply) => void;
}

/** Others may change the same keys again and again: from then on one waits a little, by lot, before it tries once more. */
const conflictsBeforePause = 3;
/** Clients wait no longer. */
const giveUpAfterMs = 5_000;
const pauseMsMax = 20;
/** A script is run anew for each key that it looks at without having named it. */
const unnamedKeysMax = limits.txnOperationsMax;
const tooManyUnnamed = `ERR the script looks at more than ${unnamedKeysMax} keys that it has not named: pass them as KEYS`;

/**
 * Carries out what was asked for the same keys. It is worked out on what this node has, and written if that still holds:
 * one round trip, like any write. If it does not, it is worked out again. What writes nothing rests on the newest state of
 * the cluster always.
 */
export class Worker {
  readonly #node: Pick<Subject, 'timeMs'>;

  constructor(node: Pick<Subject, 'timeMs'>) {
    this.#node = node;
  }

  /** Never fails: that is an answer too. `onDone` is called when all have theirs. */
  do(tasks: readonly Task[], onDone: () => void): void {
    const [first] = tasks;
    if (first === undefined) throw new Error('a batch has no task');
    const {
      requester,
      ids: [id = ''],
    } = first;
    // One request has one principal.
    const other = tasks.findIndex((task) => task.requester.principal.name !== requester.principal.name);
    if (other >= 0) {
      this.do(tasks.slice(0, other), () => this.do(tasks.slice(other), onDone));
      return;
    }
    const end = (reply: Reply): void => {
      for (const task of tasks) task.onSettled(reply);
      onDone();
    };
    const plainSet = tasks.length === 1 ? first.plainSet : undefined;
    if (plainSet !== undefined) setString(requester, id, plainSet, end);
    else if (tasks.every(({ isGet }) => isGet)) getString(requester, id, end);
    else void this.#do(requester, tasks).then(onDone);
  }

  async #do(requester: Requester, tasks: readonly Task[]): Promise<void> {
    try {
      const replies = await this.#carryOut(requester, tasks);
      for (const [i, task] of tasks.entries()) task.onSettled(replies[i] ?? null);
    } catch (error) {
      if (tasks.length > 1 && isOwnFault(error)) for (const task of tasks) await this.#do(requester, [task]);
      else for (const task of tasks) task.onSettled(replyErrorOf(error, task.isRead));
    }
  }

  async #carryOut(requester: Requester, tasks: readonly Task[]): Promise<readonly Reply[]> {
    const [first] = tasks;
    const areReads = tasks.every(({ isRead }) => isRead);
    let isStale = !areReads;
    let loaded = new Map<string, Loaded | null>();
    if (first !== undefined && first.needs !== 'nothing') {
      await this.#load(requester, loaded, first.ids, first.needs === 'data', isStale);
    }
    const untilMs = performance.now() + giveUpAfterMs;
    for (let conflicts = 0; conflicts === 0 || performance.now() < untilMs; ) {
      const keyspace = new Keyspace(loaded, this.#node.timeMs);
      const replies = runAll(tasks, keyspace);
      if (replies === undefined) {
        const { missing } = keyspace;
        const ids = [...new Set([...loaded.keys(), ...missing.keys()])];
        const unnamed = ids.length - (first?.ids.length ?? 0);
        if (unnamed > unnamedKeysMax) throw new ReplyError(tooManyUnnamed);
        // What this node has is read without waiting: all runs together would hold up its heartbeats.
        if (unnamed > 0) await setImmediate();
        // A write checks what it has read. Nothing checks for a read that its keys are of one moment.
        if (isStale)
          await Promise.all([...missing].map(([id, withData]) => this.#load(requester, loaded, [id], withData, true)));
        else await this.#load(requester, loaded, ids, true, false);
        continue;
      }
      if (areReads) return replies;
      const plan = keyspace.plan();
      if (plan.operations.length === 0) {
        if (!isStale || loaded.size === 0) return replies;
        isStale = false;
      } else if (plan.needsLatest && isStale) {
        isStale = false;
      } else {
        if (await commit(requester, plan)) return replies;
        conflicts += 1;
        if (conflicts > conflictsBeforePause) await pause(Math.random() * Math.min(pauseMsMax, conflicts));
        // This node has applied what was in the way. Only its clock may be wrong, by which a key seems to have expired.
        isStale = conflicts % 3 !== 0 && !plan.needsLatest;
      }
      const known = loaded;
      loaded = new Map();
      const withData = [...known.values()].some((key) => key?.data !== undefined) || first?.needs === 'data';
      await this.#load(requester, loaded, [...known.keys()], withData, isStale);
    }
    throw new ReplyError('LOADING others change the same keys all the time: nothing was written');
  }

  /** Undefined when nothing had to be waited for. */
  #load(
    requester: Requester,
    into: Map<string, Loaded | null>,
    ids: readonly string[],
    withData: boolean,
    isStale: boolean,
  ): Promise<void> | undefined {
    const put = (loaded: readonly (Loaded | null)[]): undefined => {
      for (const [i, id] of ids.entries()) into.set(id, loaded[i] ?? null);
    };
    const found = new Reading(ids, withData, isStale).begin(requester);
    return found instanceof Promise ? found.then(put) : put(found);
  }
}

/** Undefined when a key was not read yet that one of them looks at. */
function runAll(tasks: readonly Task[], keyspace: Keyspace): readonly Reply[] | undefined {
  const replies: Reply[] = [];
  for (const task of tasks) {
    try {
      replies.push(task.run(keyspace));
    } catch (error) {
      if (error === notLoaded) return undefined;
      if (!(error instanceof ReplyError)) throw error;
      replies.push(error);
    }
  }
  return replies;
}

function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
