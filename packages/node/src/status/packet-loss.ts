/**
 * Finds network paths that carry small packets but drop large ones, as after an MTU mismatch. Heartbeats and readiness
 * probes still pass there, so the node looks healthy while its larger writes time out.
 *
 * After a write has timed out, node A exchanges a large message with each other member. A starts to refuse requests if
 * the exchange keeps failing with all of them, and some member B confirms that it works between B and C. Since B and C
 * stay in service, a fault that fails every exchange takes no node out. If only most exchanges fail on every link, each
 * node can get a lucky confirmation, and all can briefly refuse requests.
 */
import type { Clock, Logger, Timer } from '@holdfast/base';
import type { Meters } from '@holdfast/monitoring';
import type { Failure } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';

/** Fills a packet of any common MTU, including that of jumbo frames. */
const padding = new Uint8Array(16_384);
const CHECK_EVERY_MS = 1_000;
/** A path counts as lossy after this many failed exchanges in a row. One failure may be just a paused process. */
const FAILURES_MIN = 2;
/**
 * How long a peer's report of packet loss stays in `meters.info`. A peer repeats its report every few seconds while the
 * fault lasts.
 */
const REPORT_LIFETIME_MS = 12_000;
const timeouts = ['OUTCOME_UNKNOWN', 'TIMEOUT', 'NO_QUORUM'] as const;

export interface PacketLossPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly meters: Pick<Meters, 'info'> & { readonly requests: Pick<Meters['requests'], 'failedWrites'> };
  readonly self: Pick<Member, 'nodeId' | 'name'>;
  readonly directory: Pick<MemberDirectory, 'members'>;
  readonly queries: Pick<PeerQueries, 'querySeparately' | 'handle'>;
}

type Outcome = 'passed' | 'dropped' | 'unreachable';

export class PacketLoss {
  readonly #ports: PacketLossPorts;
  /** For each peer whose last large `echo` query timed out, the number of consecutive timeouts. */
  #failures = new Map<NodeId, number>();
  /**
   * The packet loss that peers have reported with the small `packet-loss` query. A peer's `meters.info`, which this
   * node polls, has the same information, but may be too large to cross the faulty path.
   */
  readonly #reports = new Map<NodeId, { readonly isOutOfService: boolean; readonly untilMs: number }>();
  /** The peers that answered the last report, and could exchange large messages with no third member either. */
  #withoutWorkingPath: readonly Member[] = [];
  /** A peer has reported loss, and no other path works. Only a check of its own tells this node whose fault that is. */
  #isCheckWanted = false;
  /** A write of this node has timed out, and the checks have failed since. Only then may it leave service. */
  #hasFailedWrite = false;
  #isOutOfService = false;
  #timeouts: number;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(ports: PacketLossPorts) {
    this.#ports = ports;
    const { clock, meters, queries, self } = ports;
    this.#timeouts = this.#countTimeouts();
    queries.handle('echo', (request) => request);
    queries.handle('packet-loss', async ({ isOutOfService }, from) => {
      // If every report started a check, nodes would keep each other checking as long as some packets are lost.
      const isFirst = clock.monotonicMs() >= (this.#reports.get(from)?.untilMs ?? 0);
      this.#reports.set(from, { isOutOfService, untilMs: clock.monotonicMs() + REPORT_LIFETIME_MS });
      const hasWorkingPath = await this.#hasWorkingPath(from);
      this.#isCheckWanted ||= isFirst && !hasWorkingPath;
      return { hasWorkingPath };
    });
    meters.info.provide('packet-loss', () => {
      const reporting = this.#peers().filter(
        ({ nodeId }) => clock.monotonicMs() < (this.#reports.get(nodeId)?.untilMs ?? 0),
      );
      const affected = new Set([...this.#lossy(), ...reporting].map(({ name }) => name));
      if (affected.size === 0) return {};
      const out = reporting.filter(({ nodeId }) => this.#reports.get(nodeId)?.isOutOfService);
      return {
        largePacketsLostWith: [...affected],
        ...(this.#withoutWorkingPath.length > 1 && {
          largePacketsLostAmong: this.#withoutWorkingPath.map(({ name }) => name),
        }),
        outOfService: [...out, ...(this.#isOutOfService ? [self] : [])].map(({ name }) => name),
      };
    });
  }

  /** Why this node refuses requests; undefined while it is in service. */
  get failure(): Failure | undefined {
    if (!this.#isOutOfService) return undefined;
    return { code: 'NOT_READY', problem: 'large packets are lost between this node and its peers; check the MTU' };
  }

  start(): void {
    if (this.#isClosed) return;
    this.#timer = this.#ports.clock.after(CHECK_EVERY_MS, () => void this.#check().then(() => this.start()));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const before = this.#timeouts;
    this.#timeouts = this.#countTimeouts();
    this.#hasFailedWrite = this.#timeouts !== before || (this.#hasFailedWrite && this.#failures.size > 0);
    if (!this.#hasFailedWrite && this.#failures.size === 0 && !this.#isCheckWanted) return;
    this.#isCheckWanted = false;
    const failures = new Map<NodeId, number>();
    let hasPassed = false;
    const exchanges = this.#peers().map(async ({ nodeId }) => {
      const outcome = await this.#exchange(nodeId);
      if (outcome === 'dropped') failures.set(nodeId, (this.#failures.get(nodeId) ?? 0) + 1);
      hasPassed ||= outcome === 'passed';
    });
    await Promise.all(exchanges);
    this.#failures = failures;
    if (hasPassed || failures.size === 0) this.#setOutOfService(false);
    const lossy = this.#lossy();
    const responses = await Promise.all(lossy.map(({ nodeId }) => this.#report(nodeId)));
    this.#withoutWorkingPath = lossy.filter((_, index) => responses[index] === false);
    if (hasPassed || !this.#hasFailedWrite) return;
    // Leave service if a peer can exchange large packets with a third member. If no peer answered, change nothing.
    if (responses.includes(true)) this.#setOutOfService(true);
    else if (responses.includes(false)) this.#setOutOfService(false);
  }

  /**
   * Asks a peer to echo a large message. Uses a new TCP connection, since an undeliverable packet would block a shared
   * one.
   */
  async #exchange(nodeId: NodeId): Promise<Outcome> {
    try {
      await this.#ports.queries.querySeparately(nodeId, { kind: 'echo', padding });
      return 'passed';
    } catch (error) {
      // A failure to connect gives UNREACHABLE. TIMEOUT means that connecting, which needs only small packets, worked
      // but the large message got no reply.
      return Object(error).code === 'TIMEOUT' ? 'dropped' : 'unreachable';
    }
  }

  /** @returns whether that peer can exchange large messages with a third member, or undefined if it did not answer */
  async #report(nodeId: NodeId): Promise<boolean | undefined> {
    const query = { kind: 'packet-loss', isOutOfService: this.#isOutOfService } as const;
    return (await this.#ports.queries.querySeparately(nodeId, query).catch(() => undefined))?.hasWorkingPath;
  }

  #hasWorkingPath(except: NodeId): Promise<boolean> {
    const exchanges = this.#peers()
      .filter(({ nodeId }) => nodeId !== except)
      .map(async ({ nodeId }) => (await this.#exchange(nodeId)) === 'passed' || Promise.reject(new Error('failed')));
    return Promise.any(exchanges).catch(() => false);
  }

  #setOutOfService(isOutOfService: boolean): void {
    if (isOutOfService === this.#isOutOfService || this.#isClosed) return;
    this.#isOutOfService = isOutOfService;
    const { log } = this.#ports;
    if (isOutOfService)
      log('warn', 'leaving service: large packets are lost between this node and its peers; check the MTU');
    else log('warn', 'returning to service: this node is no longer the only one that loses large packets');
  }

  #countTimeouts(): number {
    return timeouts.reduce((sum, code) => sum + this.#ports.meters.requests.failedWrites(code), 0);
  }

  #lossy(): readonly Member[] {
    return this.#peers().filter(({ nodeId }) => (this.#failures.get(nodeId) ?? 0) >= FAILURES_MIN);
  }

  #peers(): readonly Member[] {
    const { directory, self } = this.#ports;
    return directory.members().filter(({ nodeId }) => nodeId !== self.nodeId);
  }
}
