/** Serves `/holdfast/client/1`: lets clients in and bounds how many there are. */
import { type Failure, type Operation, operationCodes } from '@holdfast/protocol';
import type { Channel, Host } from '@holdfast/transport';
import { ClientConnection, type ClientConnectionPorts } from './client-connection.ts';
import { type ClientDoor, turnAway } from './client-door.ts';

const connectionsMax = 1_000;
/** Places beyond them for whoever asks for nothing but the following. */
const operatorsMax = 16;
const operatorOperations: readonly Operation[] = [
  'status',
  'members',
  'stats',
  'check',
  'keys',
  'step-down',
  'remove-member',
  'replace-member',
  'promote-member',
  'overview',
  'drain',
];
const operatorCodes: ReadonlySet<number> = new Set(operatorOperations.map((operation) => operationCodes[operation]));
const isFull: Failure = {
  code: 'OVERLOADED',
  problem: `this node has reached its limit of ${connectionsMax} client connections`,
};

export interface ClientHandlerOptions extends Omit<ClientConnectionPorts, 'onClose' | 'selfPeerId' | 'restriction'> {
  readonly host: Pick<Host, 'peerId'>;
  readonly door: ClientDoor;
}

/**
 * Takes in requests of clients and hands them to the request service, without a promise or a timer per request; replies of one
 * turn leave in one frame.
 * Per connection at most 4,096 requests and 16 MiB of them are open, and a client that does not read its replies is
 * not read either.
 *
 * When all places are taken, operators still get in: a few more connections are served what one asks to see and mend the
 * cluster. Who asks for anything else there is an application, and is sent away.
 */
export class ClientHandler {
  readonly #options: ClientHandlerOptions;
  readonly #connections = new Set<ClientConnection>();
  readonly #ports: Omit<ClientConnectionPorts, 'restriction'>;
  #isClosed = false;

  constructor(options: ClientHandlerOptions) {
    this.#options = options;
    this.#ports = {
      ...options,
      selfPeerId: options.host.peerId,
      onClose: (connection) => this.#connections.delete(connection),
    };
  }

  start(): void {
    this.#options.door.open((channel) => this.accept(channel));
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** Requests taken in and not yet answered. */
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

  /** Another node leads now: clients may send it their writes. */
  leaderChanged(): void {
    const { leader } = this.#options.welcome();
    for (const connection of this.#connections) connection.tellLeader(leader);
  }

  /** Lets clients fail over to members that joined after they connected. */
  membersChanged(): void {
    const { leader, members } = this.#options.welcome();
    const addresses = members.map(({ address }) => address);
    for (const connection of this.#connections) connection.sendMembers(leader, addresses);
  }

  /** Tells all clients that the node stops, so that they go to another one. */
  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections) {
      connection.refuse({ code: 'NOT_READY', problem: 'this node is stopping' });
    }
  }

  /** Serves one more client, if there is room. */
  accept(channel: Channel): void {
    const { size } = this.#connections;
    if (this.#isClosed || size >= connectionsMax + operatorsMax) {
      turnAway(channel, this.#isClosed ? { code: 'NOT_READY', problem: 'this node is stopping' } : isFull);
      return;
    }
    const restriction = size < connectionsMax ? undefined : { operationCodes: operatorCodes, refusal: isFull };
    this.#connections.add(new ClientConnection(channel, { ...this.#ports, restriction }));
  }
}
