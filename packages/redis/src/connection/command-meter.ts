import type { Principal, RequestService } from '@holdfast/frontend';
import type { CommandStats, Mark } from '@holdfast/monitoring';
import type { Call } from '../commands/call.ts';
import { describeCalls, outcomeOf } from '../execution/slow-units.ts';
import { isError, type Reply } from '../protocol/reply.ts';
import { replyBytes } from '../protocol/reply-size.ts';
import type { ClientSession } from './client-session.ts';

type Counts = ReturnType<RequestService['meter']['traffic']['of']>;

/** Shared by the commands that were read together. */
interface Arrival {
  readonly atMs: number;
  readonly mark: Mark;
}

/**
 * Counts the commands of one connection for INFO and the traffic by client, and passes slow ones to the slow log. It
 * reads the clock once for each batch of commands or replies.
 */
export class CommandMeter {
  /** Of the command that was read last; undefined if it is unknown. */
  current: CommandStats | undefined;
  readonly #session: ClientSession;
  readonly #requests: RequestService;
  #arrival: Arrival | undefined;
  #repliedAtMs = Number.NaN;
  /** The size of a pending AUTH or HELLO. It is counted with its reply, for the token that it presents. */
  #loginBytes = 0;
  #counts: Counts | undefined;
  #countedPrincipal: Principal | undefined;

  constructor(session: ClientSession, requests: RequestService) {
    this.#session = session;
    this.#requests = requests;
  }

  get arrival(): Arrival {
    if (this.#arrival === undefined) {
      const atMs = this.#requests.clock.monotonicMs();
      this.#arrival = { atMs, mark: this.#requests.meter.timeline.mark(atMs) };
    }
    return this.#arrival;
  }

  /** The next command or reply belongs to a new batch. */
  endBatch(): void {
    this.#arrival = undefined;
    this.#repliedAtMs = Number.NaN;
  }

  /** @param name from the command table */
  received(name: string | undefined, sizeBytes: number): void {
    const { port } = this.#session;
    if (name !== this.current?.name) this.current = name === undefined ? undefined : port.meter.statsOf(name);
    port.meter.receivedBytes += sizeBytes;
    if (name === 'auth' || name === 'hello') this.#loginBytes = sizeBytes;
    else this.#countRequest(sizeBytes);
  }

  #countRequest(sizeBytes: number): void {
    const { principal } = this.#session;
    if (principal === undefined) return;
    const counts = this.#countsOf(principal);
    counts.requests += 1;
    counts.receivedBytes += sizeBytes;
  }

  /** The current command passed the checks of its name and arguments. */
  accepted(): void {
    if (this.current !== undefined) this.current.calls += 1;
  }

  /** The current command did not. */
  rejected(): void {
    if (this.current !== undefined) this.current.rejected += 1;
    this.current = undefined;
  }

  /** Returns the size of the reply. */
  replied(stats: CommandStats | undefined, reply: Reply): number {
    const { principal } = this.#session;
    const sizeBytes = replyBytes(reply);
    const isFailed = isError(reply);
    if (isFailed && stats !== undefined) stats.failed += 1;
    if (this.#loginBytes > 0 && stats === this.current) {
      this.#countRequest(this.#loginBytes);
      this.#loginBytes = 0;
    }
    if (principal === undefined) return sizeBytes;
    const counts = this.#countsOf(principal);
    counts.sentBytes += sizeBytes;
    if (isFailed) counts.errors += 1;
    return sizeBytes;
  }

  /**
   * A command that had to wait for its reply has it. Returns the size of the reply.
   * @param calls what it executed on keys; undefined for a connection command, which the slow log leaves out
   */
  completed(
    stats: CommandStats | undefined,
    arrival: Arrival,
    calls: readonly Call[] | undefined,
    requestBytes: number,
    reply: Reply,
  ): number {
    const { clock, meter } = this.#requests;
    const sentBytes = this.replied(stats, reply);
    if (stats === undefined) return sentBytes;
    if (Number.isNaN(this.#repliedAtMs)) this.#repliedAtMs = clock.monotonicMs();
    const durationMs = Math.max(0, this.#repliedAtMs - arrival.atMs);
    stats.totalMs += durationMs;
    const caller = this.#session.principal;
    const sizeBytes = requestBytes + sentBytes;
    if (calls && caller && meter.slowLog.admits(caller, durationMs, sizeBytes, this.#repliedAtMs)) {
      const what = { ...describeCalls(stats.name, calls), outcome: outcomeOf(reply) };
      const isWrite = calls.some((call) => !call.isRead);
      meter.slowLog.add({ ...what, atMs: clock.wallMs(), caller, durationMs, sizeBytes }, arrival.mark, isWrite);
    }
    return sentBytes;
  }

  #countsOf(principal: Principal): Counts {
    if (this.#counts === undefined || this.#counts.isClosed || principal !== this.#countedPrincipal) {
      this.#counts = this.#requests.meter.traffic.of(principal);
      this.#countedPrincipal = principal;
    }
    return this.#counts;
  }
}
