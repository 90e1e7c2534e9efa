import type { Requester } from '@holdfast/frontend';
import { describe, isRequestError, limits } from '@holdfast/protocol';
import { deleteMany } from '../commands/many-keys.ts';
import { ok, ReplyError } from '../protocol/reply.ts';
import { decodeOutput, encodeInput } from './codec.ts';
import { Abort, ListingNeeded, WorkTimeExceeded } from './interruptions.ts';
import type { ExecutionEnvironment } from './keyspace.ts';
import { afterPause, mustPause } from './pacing.ts';
import { getString, plainGets, plainStores, setString } from './plain-strings.ts';
import { isOwnFault, OutcomeUnknown, pastByteLimit, replyErrorOf } from './problems.ts';
import { executeOnLeader, giveUpAfterMs, readView, writeEffects } from './requests.ts';
import { executeRun } from './run.ts';
import { isRead, type Outcome, soleCall, type Unit } from './unit.ts';
import { type Run, WriteGroups } from './write-groups.ts';

const succeeded: Outcome = { reply: ok };

/** Decides where a run is executed, for all connections of a node. */
export class Dispatcher {
  /** Units that wait in the pipelines of all connections. */
  openUnits = 0;
  readonly #environment: ExecutionEnvironment;
  readonly #writes: WriteGroups;

  constructor(soon: (run: () => void) => void, environment: ExecutionEnvironment) {
    this.#environment = environment;
    this.#writes = new WriteGroups(soon, (requester, units) =>
      this.#write(requester, units).catch((error) => failed(units, error)),
    );
  }

  submit(run: Run): void {
    const { requester, units, done } = run;
    if (units.every(isRead)) {
      const call = units.length === 1 && units[0] !== undefined ? soleCall(units[0]) : undefined;
      if (call?.isGet === true) getString(requester, call.key, (reply) => done([{ reply }]));
      else if (readsOnLeader(requester)) this.#writes.add(run);
      else this.#read(run);
      return;
    }
    const stores = plainStores(units);
    if (stores?.length === 1 && stores[0] !== undefined) setString(requester, stores[0], (reply) => done([{ reply }]));
    else if (stores === undefined) this.#writes.add(run);
    else {
      writeEffects(requester, stores).then(
        () => done(units.map(() => succeeded)),
        (error) => (isOwnFault(error) ? this.#writes.add(run) : done(failed(units, error))),
      );
    }
  }

  #read(run: Run): void {
    const { requester, units, done } = run;
    const { clock } = requester.service;
    const environment = this.#environment;
    readView(
      requester,
      (view) =>
        plainGets(units, view) ??
        (mustPause(clock, units) ? [] : executeRun(units, { view, clock, environment }, (outcomes) => outcomes)),
      { commands: units.length },
    ).then(
      (result) => {
        if (result instanceof ListingNeeded) this.#writes.add(run);
        else if (result.length === 0) void afterPause(clock, () => this.#read(run));
        else if (result[0]?.reply instanceof WorkTimeExceeded) this.#writes.add(run);
        else done(result);
      },
      (error) =>
        isRequestError(error) && error.code === 'NOT_READY' && readsOnLeader(requester)
          ? this.#writes.add(run)
          : done(failed(units, error)),
    );
  }

  async #write(requester: Requester, units: readonly Unit[]): Promise<readonly Outcome[]> {
    const { service } = requester;
    const untilMs = service.clock.monotonicMs() + giveUpAfterMs;
    while (service.clock.monotonicMs() < untilMs) {
      const outcomes = await attemptOnLeader(requester, units);
      if (outcomes !== undefined) return outcomes;
    }
    throw new ReplyError('LOADING write aborted after repeated conflicts, and nothing was written: retry');
  }
}

/** Undefined if the leader deferred it: nothing was written. */
export async function attemptOnLeader(
  requester: Requester,
  units: readonly Unit[],
): Promise<readonly Outcome[] | undefined> {
  try {
    const { outcome, output } = await executeOnLeader(requester, encodeInput(requester.principal, units), units);
    if (outcome === 'retry') return undefined;
    if (output === null) throw new OutcomeUnknown();
    return decodeOutput(output);
  } catch (error) {
    if (!isRequestError(error)) throw error;
    const call = units[0] && soleCall(units[0]);
    // Plain deletions always get through: they have a reserve in a full queue, and stop at the work budget.
    const isRefused = error.code === 'OVERLOADED' || (error.code === 'TOO_LARGE' && units.length === 1);
    if (isRefused && call?.command.inParts === deleteMany) {
      return [{ reply: await deleteMany(call) }];
    }
    if (error.code !== 'TOO_LARGE') throw error;
    if (units.length > 1) return attemptOnLeader(requester, units.slice(0, 1));
    const { failure } = error;
    const isPastBudget = failure.code === 'TOO_LARGE' && failure.sizeBytesMax !== limits.commandBytesMax;
    return [{ reply: isPastBudget ? new Abort(`ERR ${describe(failure)}, and nothing was written`) : pastByteLimit() }];
  }
}

/** While the local replica is unavailable, reads are executed like writes. */
function readsOnLeader({ service: { state } }: Requester): boolean {
  return state.isForwarding?.() === true;
}

function failed(units: readonly Unit[], error: unknown): Outcome[] {
  const [ofRead, ofWrite] = [replyErrorOf(error, true), replyErrorOf(error, false)];
  return units.map((unit) => ({ reply: isRead(unit) ? ofRead : ofWrite }));
}
