import { Threshold, type Timer } from '@holdfast/base';
import { isQuick, timeouts, transferMs } from '@holdfast/protocol';
import type { Connection } from '../connections/connection.ts';
import type { Connector } from '../connections/connector.ts';
import type { ClientClock } from '../runtime/environment.ts';
import { pause } from '../runtime/waits.ts';
import { withdrawOverdue } from './leaving.ts';
import { isMovable } from './liveness.ts';
import type { NodeChoice } from './node-choice.ts';

const { client } = timeouts;
const probeAfterMs = new Threshold('client.probeAfterMs', client.probeAfterMs, [1, 50]);
const patienceMs = new Threshold('client.patienceMs', client.patienceMs, [1, 100]);
/**
 * Each resend multiplies the wait before trying another node by this factor, up to `patienceMsMax`, because a request
 * that was already resent may be slow on every node.
 */
const PATIENCE_FACTOR = 4;
const CHECK_MS = 50;

/** The state of a node that may have failed. It lasts from the first probe until the node serves again. */
interface Suspicion {
  readonly probedAtMs: number;
  /** The time allowed for transferring the requests that are ahead of the probe. */
  readonly transferMs: number;
  search: AbortController | undefined;
}

/**
 * Moves requests away from a node that is frozen, cut off or far behind. When replies are late, it probes the node with
 * a linearizable read, which needs a quorum. The client leaves a slow node only if another answers probes sooner.
 * During an election, a bulk write on the leader or a general overload, all nodes are slow, so the client stays where
 * it is.
 */
export class FailureDetector {
  readonly #clock: ClientClock;
  readonly #connector: Connector;
  readonly #choice: NodeChoice;
  readonly #leader: () => Connection | undefined;
  readonly #watched = new Map<Connection, Suspicion | undefined>();
  #timer: Timer | undefined;
  #checkedAtMs = 0;

  constructor(clock: ClientClock, connector: Connector, choice: NodeChoice, leader: () => Connection | undefined) {
    this.#clock = clock;
    this.#connector = connector;
    this.#choice = choice;
    this.#leader = leader;
  }

  /** Called whenever requests may be sent on this connection. It is watched until no reply is outstanding. */
  watch(connection: Connection): void {
    if (this.#watched.has(connection)) return;
    this.#watched.set(connection, undefined);
    if (this.#timer !== undefined) return;
    this.#checkedAtMs = this.#clock.monotonicMs();
    this.#timer = this.#clock.after(CHECK_MS, this.#checkAll);
  }

  stop(): void {
    this.#timer?.cancel();
    for (const connection of this.#watched.keys()) this.#forget(connection);
  }

  readonly #checkAll = (): void => {
    const nowMs = this.#clock.monotonicMs();
    // If this check is late, the process was paused, and replies may be waiting unread in its sockets. Use the time of
    // the previous check, so that no node is blamed for the pause. The replies are read before the next check.
    const readUntilMs = nowMs - this.#checkedAtMs > 2 * CHECK_MS ? this.#checkedAtMs : nowMs;
    this.#checkedAtMs = nowMs;
    for (const connection of this.#watched.keys()) {
      if (readUntilMs < nowMs) connection.liveness.onOwnPause(nowMs - readUntilMs);
      if (connection.draining) withdrawOverdue(connection, this.#connector.connection, readUntilMs);
      else this.#choice.review(connection);
      this.#check(connection, readUntilMs);
    }
    this.#timer = this.#watched.size > 0 ? this.#clock.after(CHECK_MS, this.#checkAll) : undefined;
  };

  #check(connection: Connection, nowMs: number): void {
    const { liveness } = connection;
    const suspicion = this.#watched.get(connection);
    const dueAtMs = probeDueAtMs(connection);
    if (dueAtMs === Number.POSITIVE_INFINITY || (connection.draining && connection.inFlight === 0)) {
      this.#forget(connection);
    } else if (suspicion === undefined) {
      if (nowMs < dueAtMs) return;
      probeAfterMs.hits += 1;
      const probedAtMs = this.#clock.monotonicMs();
      this.#watched.set(connection, {
        probedAtMs,
        transferMs: transferMs(connection.inFlightBytes),
        search: undefined,
      });
      void connection.probe();
    } else if (liveness.servedAtMs >= suspicion.probedAtMs || nowMs < liveness.stalledUntilMs) {
      suspicion.search?.abort();
      this.#watched.set(connection, undefined);
    } else this.#pursue(connection, suspicion, nowMs);
  }

  #pursue(connection: Connection, suspicion: Suspicion, nowMs: number): void {
    const { liveness } = connection;
    const isSole = connection === this.#connector.connection && !this.#connector.hasAlternatives;
    const silenceMs = Math.max(connection.timeScale * client.silenceMs, isSole ? client.soleSilenceMs : 0);
    const waitedMs = nowMs - suspicion.probedAtMs;
    if (waitedMs >= silenceMs + suspicion.transferMs) {
      if (nowMs - liveness.heardAtMs >= silenceMs + suspicion.transferMs) {
        this.#connector.leave(connection, 'failed');
        return;
      }
      // The node responds, but cannot serve. Stop expecting replies to requests whose callers have given up. Otherwise
      // even an idle client would keep dialling other nodes until a quorum returns.
      liveness.owedSinceMs = Number.POSITIVE_INFINITY;
    }
    if (!connection.isProbing) void connection.probe();
    if (this.#connector.awaitsElection) return;
    // A follower gets extra time to receive large requests before other nodes are tried. A leader gets none: it may
    // have been deposed, and the client can learn that only by trying another node.
    const excusedMs = connection.isLeader ? 0 : suspicion.transferMs;
    if (suspicion.search !== undefined || waitedMs < patienceMsOf(connection, suspicion, this.#leader()) + excusedMs)
      return;
    patienceMs.hits += 1;
    const search = new AbortController();
    suspicion.search = search;
    const isBetter = (other: Connection, signal: AbortSignal) => this.#isBetter(other, connection, suspicion, signal);
    // The suspected node is redialled as the last candidate, in case only the connection to it is dead.
    const candidates = [...this.#connector.alternativesTo(connection), connection.address];
    void this.#connector.move(connection, 'outrun', candidates, isBetter, search.signal).then(async () => {
      // Pause before the next search, or nodes that refuse connections would be dialled at every check.
      await pause(this.#clock, patienceMs.defaultValue, search.signal);
      suspicion.search = undefined;
    });
  }

  /** Probes `other` until it proves healthy (true). False if `suspect` recovers, `other` closes, or `signal` aborts. */
  async #isBetter(other: Connection, suspect: Connection, suspicion: Suspicion, signal: AbortSignal): Promise<boolean> {
    const { liveness } = suspect;
    const { probedAtMs: sinceMs } = suspicion;
    for (let successes = 0; !signal.aborted && !other.draining;) {
      successes = (await other.probe()) ? successes + 1 : 0;
      const isExcused = liveness.servedAtMs >= sinceMs || this.#clock.monotonicMs() < liveness.stalledUntilMs;
      if (isExcused || signal.aborted) break;
      // Unless the suspect is a deposed leader, require two successes: after a cluster-wide stall, all nodes resume at
      // about the same time, so one early answer proves nothing.
      const isDeposed = suspect.isLeader && other.leader !== null && other.leader !== suspect.leader;
      const isTransferred = this.#clock.monotonicMs() >= sinceMs + suspicion.transferMs;
      if (isDeposed ? successes >= 1 : successes >= 2 && isTransferred) return true;
      await pause(this.#clock, suspect.timeScale * CHECK_MS, signal);
    }
    return false;
  }

  #forget(connection: Connection): void {
    this.#watched.get(connection)?.search?.abort();
    this.#watched.delete(connection);
  }
}

/** When to probe the node. Infinity if no outstanding reply would justify leaving it. */
function probeDueAtMs(connection: Connection): number {
  const { owedSinceMs, servedAtMs, stalledUntilMs, roundTripMs } = connection.liveness;
  const after = (sinceMs: number, waitMs: number): number =>
    Math.max(sinceMs, servedAtMs, stalledUntilMs) + connection.timeScale * waitMs + roundTripMs;
  let dueAtMs = after(owedSinceMs, probeAfterMs.value);
  for (const { operation, sentAtMs } of connection.requests) {
    // Requests are in sending order, so none after the first write or lookup (`isQuick`) can be due sooner.
    if (isQuick(operation)) return Math.min(dueAtMs, after(sentAtMs, probeAfterMs.value));
    if (isMovable(operation)) dueAtMs = Math.min(dueAtMs, after(sentAtMs, client.streamProbeMs));
    // Changing nodes would restart a backup, so a backup request triggers a probe much later.
    else if (operation.startsWith('backup-')) dueAtMs = Math.min(dueAtMs, after(sentAtMs, client.silenceMs));
  }
  return dueAtMs;
}

function patienceMsOf(connection: Connection, { probedAtMs }: Suspicion, leader: Connection | undefined): number {
  let attempts = 1;
  for (const request of connection.requests) {
    if (!isQuick(request.operation)) continue;
    attempts = request.attempts;
    break;
  }
  const waitMs = Math.min(client.patienceMsMax, patienceMs.value * PATIENCE_FACTOR ** (attempts - 1));
  return connection.timeScale * waitMs + connection.liveness.expectedMs(probedAtMs, leader?.liveness);
}
