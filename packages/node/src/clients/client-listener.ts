import { encodeErrorFrame, type Failure } from '@holdfast/protocol';
import type { Channel, Host } from '@holdfast/transport';

const CLIENT_PROTOCOL = '/holdfast/client/1';
const STARTING = 'this node is starting';

/**
 * Accepts native clients as soon as the node is reachable. Until the node has read its log and started, they get
 * NOT_READY, so that they retry or use another node.
 */
export class ClientListener {
  #problem = STARTING;
  #serve = (channel: Channel): void => refuseClient(channel, { code: 'NOT_READY', problem: this.#problem });

  constructor(host: Host) {
    // Clients authenticate with a token, so they need no peer ID.
    host.handle(CLIENT_PROTOCOL, (channel) => this.#serve(channel), { anyone: true });
  }

  /** Sets what the starting node is waiting for, which NOT_READY errors then include. */
  explain(waiting: string | undefined): void {
    this.#problem = waiting === undefined ? STARTING : `${STARTING}: ${waiting}`;
  }

  open(serve: (channel: Channel) => void): void {
    this.#serve = serve;
  }
}

export function refuseClient(channel: Channel, failure: Failure): void {
  channel.send(encodeErrorFrame(failure));
  void channel.close();
}
