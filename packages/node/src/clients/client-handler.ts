/** Serves `/holdfast/client/1`: accepts clients and limits their number. */
import type { Timer } from '@holdfast/base';
import type { ListenerSlots } from '@holdfast/frontend';
import { type Advice, definitionOfCode, type Failure, isProxyRequest } from '@holdfast/protocol';
import type { Channel, Host } from '@holdfast/transport';
import { ClientConnection, type ClientConnectionPorts } from './client-connection.ts';
import { type ClientListener, refuseClient } from './client-listener.ts';

const TIMER_MS_MAX = 2 ** 31 - 1;
const stopping: Failure = { code: 'NOT_READY', problem: 'this node is stopping' };

/** Whether a client admitted beyond the connection limit may use the operation. Ordinary reads and writes are refused. */
function isForOperators(operationCode: number): boolean {
  const definition = definitionOfCode(operationCode);
  if (definition === undefined || !('access' in definition) || isProxyRequest(definition)) return false;
  const { access, keys } = definition;
  return access === 'admin' || access === 'monitor' || keys === 'none' || keys === 'token';
}

export interface ClientHandlerOptions
  extends Omit<ClientConnectionPorts, 'onClose' | 'selfPeerId' | 'restriction' | 'advice'> {
  readonly host: Pick<Host, 'peerId'>;
  readonly listener: ClientListener;
}

/**
 * Passes client requests to the request service, without a promise or a timer per request. The replies of one event
 * loop turn share a frame. A connection may have 4,096 open requests with 16 MiB in total (one large request may exceed
 * that), and is paused while its client does not read the replies.
 *
 * At the connection limit, a few reserved slots still let operators inspect and repair the cluster. A connection that
 * requests anything else in such a slot belongs to an application, and is closed.
 */
export class ClientHandler {
  readonly #options: ClientHandlerOptions;
  readonly #connections = new Set<ClientConnection>();
  readonly #slots: ListenerSlots;
  #isSlow = false;
  /** Set while clients are advised to leave (see `drain`). */
  #drainTimer: Timer | undefined;
  #advice: Advice | null = null;
  #isClosed = false;

  constructor(options: ClientHandlerOptions) {
    this.#options = options;
    this.#slots = options.requests.resources.connections.nativeListener();
  }

  start(): void {
    this.#options.listener.open((channel) => this.accept(channel));
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** The version, host and random ID of each connected proxy, separated by spaces. */
  get proxies(): string[] {
    return [...new Set([...this.#connections].flatMap(({ proxy }) => proxy ?? []))];
  }

  /** Requests accepted but not yet answered. */
  get openRequests(): number {
    let open = 0;
    for (const connection of this.#connections) open += connection.openRequests;
    return open;
  }

  /** Replies that wait for clients to read them. */
  get waitingReplyBytes(): number {
    let waiting = 0;
    for (const connection of this.#connections) waiting += connection.waitingReplyBytes;
    return waiting;
  }

  /** Announces the new leader, so that clients can send their writes there. */
  leaderChanged(): void {
    const { leader } = this.#options.welcome();
    for (const connection of this.#connections) connection.sendLeader(leader);
  }

  /**
   * Tells clients that a long read will block this node. Otherwise they would consider the node frozen and retry the
   * read on another node, blocking that one too.
   */
  announceStall(durationMs: number): void {
    for (const connection of this.#connections) connection.announceStall(durationMs);
  }

  /** Advises clients to use another node while this one is much slower than its peers. Those that stay are served. */
  setSlow(isSlow: boolean): void {
    this.#isSlow = isSlow;
    this.#updateAdvice();
  }

  /** Advises clients to use another node, because this one is about to be stopped. @param forMs 0 ends the drain */
  drain(forMs: number): void {
    this.#drainTimer?.cancel();
    const waitMs = this.#isClosed ? 0 : Math.min(forMs, TIMER_MS_MAX);
    this.#drainTimer = waitMs === 0 ? undefined : this.#options.clock.after(waitMs, () => this.drain(forMs - waitMs));
    this.#updateAdvice();
  }

  #updateAdvice(): void {
    const advice = this.#drainTimer !== undefined ? 'draining' : this.#isSlow ? 'slow' : null;
    if (advice === this.#advice) return;
    this.#advice = advice;
    for (const connection of this.#connections) connection.sendAdvice();
  }

  /** Sends clients the current member list, so that they can fail over to newly added members. */
  membersChanged(): void {
    const { leader, members } = this.#options.welcome();
    const addresses = members.map(({ address }) => address);
    for (const connection of this.#connections) connection.sendLeader(leader, addresses);
  }

  /** Tells all clients that the node stops, so that they go to another one. */
  close(): void {
    this.#isClosed = true;
    this.#drainTimer?.cancel();
    for (const connection of this.#connections) {
      connection.refuse(stopping);
    }
  }

  accept(channel: Channel): void {
    if (this.#isClosed) {
      refuseClient(channel, stopping);
      return;
    }
    const problem = `this node has reached its limit of ${this.#slots.max} client connections`;
    const refusal: Failure = { code: 'OVERLOADED', problem };
    const slot = this.#slots.take(() => connection.refuse(refusal));
    const connection: ClientConnection = new ClientConnection(channel, {
      ...this.#options,
      selfPeerId: this.#options.host.peerId,
      advice: () => (slot.isReserved ? 'full' : this.#advice),
      restriction: slot.isReserved ? { allows: isForOperators, slot, refusal } : undefined,
      onClose: () => {
        slot.release();
        this.#connections.delete(connection);
      },
    });
    this.#connections.add(connection);
  }
}
