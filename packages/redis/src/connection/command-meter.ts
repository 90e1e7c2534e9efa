import type { Measurement, Principal, RequestDescription, RequestService } from '@holdfast/frontend';
import type { CommandStats, Mark } from '@holdfast/monitoring';
import type { Call } from '../commands/call.ts';
import { describeCalls, outcomeOf } from '../execution/slow-units.ts';
import type { Reply } from '../protocol/reply.ts';
import { replyBytes } from '../protocol/reply-size.ts';
import type { ClientSession } from './client-session.ts';

export class MeteredCommand implements Measurement {
  readonly stats: CommandStats | undefined;
  readonly receivedBytes: number;
  caller: Principal | undefined;
  /** NaN for a command that is answered at once, which is not timed. */
  startedAtMs = Number.NaN;
  start: Mark | undefined;
  calls: readonly Call[] | undefined;
  /** It may have changed keys that its `calls` do not name. */
  hasUnnamedWrites = false;
  queuedBytes = 0;
  sentBytes = 0;
  outcome = 'ok';

  constructor(stats: CommandStats | undefined, receivedBytes: number) {
    this.stats = stats;
    this.receivedBytes = receivedBytes;
  }

  get isError(): boolean {
    return this.outcome !== 'ok';
  }

  measure(durationMs: number): void {
    if (this.stats !== undefined && durationMs > 0) this.stats.totalMs += durationMs;
  }

  describe(): RequestDescription {
    const { stats, calls = [], outcome } = this;
    return { ...describeCalls(stats?.name ?? '', calls), outcome, isWrite: calls.some((call) => !call.isRead) };
  }
}

/** Counts the commands of one connection for INFO, and records them for metrics and the slow log. */
export class CommandMeter {
  /** The shared start time of the commands that are parsed together. If NaN, `start` reads the clock. */
  takenAtMs = Number.NaN;
  readonly #session: ClientSession;
  readonly #requests: RequestService;
  /** The current command's stats. Undefined if it is unknown or was rejected. */
  #stats: CommandStats | undefined;
  #receivedBytes = 0;

  constructor(session: ClientSession, requests: RequestService) {
    this.#session = session;
    this.#requests = requests;
  }

  /** @param name from the command table */
  received(name: string | undefined, sizeBytes: number): void {
    const { meter } = this.#session.server;
    if (name !== this.#stats?.name) this.#stats = name === undefined ? undefined : meter.statsOf(name);
    meter.receivedBytes += sizeBytes;
    this.#receivedBytes = sizeBytes;
  }

  /** The current command passed the checks of its name and arguments. */
  accepted(): void {
    if (this.#stats !== undefined) this.#stats.calls += 1;
  }

  /** The current command was refused before execution. */
  rejected(): void {
    if (this.#stats !== undefined) this.#stats.rejected += 1;
    this.#stats = undefined;
  }

  /**
   * Starts timing a command whose reply comes later.
   * @param calls undefined for a command that the slow log omits, because it has neither keys nor a message
   * @param sizeBytes for EXEC, the size of the whole transaction
   */
  start(calls: readonly Call[] | undefined, sizeBytes = this.#receivedBytes): MeteredCommand {
    if (Number.isNaN(this.takenAtMs)) this.takenAtMs = this.#requests.clock.monotonicMs();
    const command = new MeteredCommand(this.#stats, this.#receivedBytes);
    command.startedAtMs = this.takenAtMs;
    command.start = calls && this.#requests.meter.timeline.mark(this.takenAtMs);
    command.calls = calls;
    command.queuedBytes = sizeBytes - this.#receivedBytes;
    return command;
  }

  /** Records a reply, and returns its size. AUTH and HELLO are attributed to the token that they authenticate. */
  replied(reply: Reply, command = new MeteredCommand(this.#stats, this.#receivedBytes)): number {
    command.caller = this.#session.principal;
    command.sentBytes = replyBytes(reply);
    command.outcome = outcomeOf(reply);
    if (command.isError && command.stats !== undefined) command.stats.failed += 1;
    this.#requests.recorder.add(command);
    return command.sentBytes;
  }
}
