import { PassingMap, Threshold } from '@holdfast/base';
import type { Requester, SizedWrite } from '@holdfast/frontend';
import {
  describe,
  type EffectsAnswer,
  isRequestError,
  limits,
  type RefreshAnswer,
  RequestError,
} from '@holdfast/protocol';
import type { ClusterAccess, ReadPorts } from '../access/cluster-access.ts';
import { deleteMany } from '../commands/many-keys.ts';
import { ok, ReplyError } from '../protocol/reply.ts';
import { decodeOutput } from './codec.ts';
import { Abort } from './interruptions.ts';
import type { ExecutionEnvironment } from './keyspace.ts';
import { plainRefresh } from './plain-expiry.ts';
import { plainStores } from './plain-strings.ts';
import {
  isOwnFault,
  isResultDropped,
  LateWrite,
  OutcomeUnknown,
  pastByteLimit,
  replyErrorOf,
  Unavailable,
} from './problems.ts';
import { writeEffects } from './requests.ts';
import { type SlowRuns, scriptOf } from './slow-runs.ts';
import { isRead, type OnOutcomes, type Outcome, type Run, soleCall, type Unit } from './unit.ts';

/** One request has at most this many units and bytes, unless its first unit alone is larger. */
export const runUnits = new Threshold('redis.runUnits', 1_024, [1, 4]);
export const runBytes = new Threshold('redis.runBytes', 524_288, [16, 256]);

const succeeded: Outcome = { reply: ok };
const oneSucceeded = [succeeded];

/** Decides where a run is executed, for all connections of a node. */
export class Dispatcher {
  /** Units that wait in the pipelines of all connections. */
  openUnits = 0;
  readonly #slowRuns: SlowRuns;
  readonly #cluster: ClusterAccess;
  readonly #readPorts: ReadPorts;
  readonly #soon: (run: () => void) => void;
  /** The runs for the leader that have arrived in this turn. */
  readonly #groups = new PassingMap<string, Run[]>();

  constructor(
    soon: (run: () => void) => void,
    environment: ExecutionEnvironment,
    cluster: ClusterAccess,
    slowRuns: SlowRuns,
  ) {
    this.#slowRuns = slowRuns;
    this.#cluster = cluster;
    this.#readPorts = { environment, sendToLeader: (run) => this.#sendToLeader(run) };
    this.#soon = soon;
  }

  submit(run: Run): void {
    const { units } = run;
    if (units.every(isRead)) this.#cluster.read(run, this.#readPorts);
    else if (units.some(this.#hasScript)) this.#sendToLeader(run, admit);
    else admit(run, this.#write);
  }

  readonly #hasScript = ({ calls }: Unit): boolean => calls.some(this.#cluster.mayRunScript);

  readonly #write = (run: Run): void => {
    const { requester, units, done } = run;
    const stores = plainStores(units);
    const write = stores?.length === 1 ? stores[0] : plainRefresh(requester, units);
    if (write !== undefined) {
      requester.send(write, {
        reply: (_, __, answer) => done(stores ? oneSucceeded : [{ reply: Number((answer as RefreshAnswer).isFound) }]),
        fail: (_, failure) => this.#writeFailed(run, new RequestError(failure), stores === undefined),
      });
    } else if (stores === undefined) this.#sendToLeader(run);
    else {
      writeEffects(requester, stores).then(
        () => done(units.map(() => succeeded)),
        (error) => this.#writeFailed(run, error, true),
      );
    }
  };

  /** @param mayExecute if the commands themselves were refused, executing them gives the replies */
  #writeFailed(run: Run, error: unknown, mayExecute: boolean): void {
    if (mayExecute && isOwnFault(error)) this.#sendToLeader(run);
    else run.done(failed(run.units, error));
  }

  /** @param whenDue for scripts, which must not hold bytes in `Admission` while they wait for their turn */
  #sendToLeader(given: Run, whenDue: typeof admit = (run, send) => send(run)): void {
    const { units, history = { lastRunMs: undefined } } = given;
    const script = scriptOf(units, this.#cluster.mayRunScript);
    const done: OnOutcomes = (outcomes) => {
      const tookMs = Math.round(outcomes.length * (outcomes[0]?.tookMs ?? 0));
      const hasRunScript = script !== undefined && units.slice(0, outcomes.length).some(this.#hasScript);
      // A run that was refused or timed out has no measurement, and must not count as fast.
      const reply = outcomes[0]?.reply;
      const isMeasured = !(reply instanceof ReplyError) || reply instanceof Abort;
      if (isMeasured) this.#slowRuns.record(history, hasRunScript ? script : undefined, tookMs);
      given.done(outcomes);
    };
    const run = { ...given, done };
    this.#slowRuns.add({
      costMs: () => this.#slowRuns.costMs(history, script),
      start: () => executeRuns(this.#cluster, [run]),
      bypass: () => whenDue(run, (admitted) => this.#join(admitted)),
    });
  }

  /** Joins the runs of one token that begin with the same key, so that a hot key is decoded and logged once for all. */
  #join(run: Run): void {
    if (run.units.some(({ tracking }) => tracking === 'exclusive')) {
      void executeRuns(this.#cluster, [run]);
      return;
    }
    const { name, role, scope } = run.requester.principal;
    const key = `${name}\n${role}\n${scope?.db}\n${scope?.prefix}\n${run.units[0]?.calls[0]?.key}`;
    const group = this.#groups.get(key);
    if (group !== undefined) {
      group.push(run);
      return;
    }
    const runs = [run];
    this.#groups.set(key, runs);
    this.#soon(() => {
      this.#groups.delete(key);
      void executeRuns(this.#cluster, runs);
    });
  }
}

/** Sends the run once the node has room for its bytes. */
function admit(run: Run, send: (run: Run) => void): void {
  const { requester, units, sizeBytes, history } = run;
  const { admission } = requester.service;
  const done: OnOutcomes = (outcomes) => {
    const reply = outcomes[0]?.reply;
    admission.leave(write, reply instanceof Unavailable ? reply : undefined);
    run.done(outcomes);
  };
  const write: SizedWrite = {
    sizeBytes,
    start: () => send({ requester, units, sizeBytes, history, done }),
    refuse: (error) => run.done(failed(units, error)),
  };
  admission.enter(write);
}

/** A request may execute only its first units. The runs that it did not reach go into the next one. */
async function executeRuns(cluster: ClusterAccess, runs: Run[]): Promise<void> {
  for (let first = runs[0]; first !== undefined; first = runs[0]) {
    const units = firstUnits(runs);
    const outcomes = await executeOnLeader(cluster, first.requester, units).catch((error) => failed(units, error));
    if (outcomes[0]?.reply instanceof LateWrite) {
      // The runs of the other connections are sent again.
      for (const run of runs.splice(0)) {
        if (run.requester.isLate()) run.done(run.units.map(() => ({ reply: new LateWrite() })));
        else runs.push(run);
      }
      continue;
    }
    for (let at = 0; at < outcomes.length; ) {
      const run = runs.shift();
      if (run === undefined) break;
      run.done(outcomes.slice(at, at + run.units.length));
      at += run.units.length;
    }
  }
}

function firstUnits(runs: readonly Run[]): Unit[] {
  const units: Unit[] = [];
  let sizeBytes = 0;
  for (const run of runs) {
    sizeBytes += run.sizeBytes;
    const count = units.length + run.units.length;
    if (units.length > 0 && (runBytes.isExceededBy(sizeBytes) || runUnits.isExceededBy(count))) break;
    units.push(...run.units);
  }
  return units;
}

/** Returns the outcomes of the first units, at least one. */
export async function executeOnLeader(
  cluster: ClusterAccess,
  requester: Requester,
  units: readonly Unit[],
): Promise<readonly Outcome[]> {
  try {
    const input = cluster.encode(requester.principal, units);
    const counts = { commands: units.length, reads: units.filter(isRead).length };
    const others = units.flatMap(({ calls: [call] }) => (call && call.requester !== requester ? call.requester : []));
    const { output } = await requester.request<EffectsAnswer>({ type: 'execute', ...counts, input }, others);
    if (output === null) throw new OutcomeUnknown();
    return decodeOutput(output);
  } catch (error) {
    if (isResultDropped(error)) throw new OutcomeUnknown();
    if (!isRequestError(error)) throw error;
    const call = units[0] && soleCall(units[0]);
    // Plain deletions always get through: they have a reserve in a full queue, and stop at the work budget.
    const isRefused = error.code === 'OVERLOADED' || (error.code === 'TOO_LARGE' && units.length === 1);
    if (isRefused && call?.command.inParts === deleteMany) {
      return [{ reply: await deleteMany(call) }];
    }
    if (error.code !== 'TOO_LARGE') throw error;
    if (units.length > 1) return executeOnLeader(cluster, requester, units.slice(0, 1));
    const { failure } = error;
    const isPastBudget = failure.code === 'TOO_LARGE' && failure.sizeBytesMax !== limits.commandBytesMax;
    return [{ reply: isPastBudget ? new Abort(`ERR ${describe(failure)}, and nothing was written`) : pastByteLimit() }];
  }
}

export function failed(units: readonly Unit[], error: unknown): Outcome[] {
  const [ofRead, ofWrite] = [replyErrorOf(error, true), replyErrorOf(error, false)];
  return units.map((unit) => ({ reply: isRead(unit) ? ofRead : ofWrite }));
}
