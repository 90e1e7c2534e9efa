import { encodeErrorFrame, type Failure } from '@holdfast/protocol';
import type { Channel, Host } from '@holdfast/transport';

const clientProtocol = '/holdfast/client/1';
const starting = 'this node is starting';

/**
 * Takes in clients from the moment on in which the node can be reached: to read its log takes a while, and who is told
 * meanwhile that it is starting asks again, or goes to another node.
 */
export class ClientDoor {
  #problem = starting;
  #serve = (channel: Channel): void => turnAway(channel, { code: 'NOT_READY', problem: this.#problem });

  constructor(host: Host) {
    // What clients prove, they prove by the token: they need no peer id.
    host.handle(clientProtocol, (channel) => this.#serve(channel), { anyone: true });
  }

  /** Tells clients what the start is waiting for, if anything. */
  explain(waiting: string | undefined): void {
    this.#problem = waiting === undefined ? starting : `${starting}: ${waiting}`;
  }

  /** From now on `serve` gets them. */
  open(serve: (channel: Channel) => void): void {
    this.#serve = serve;
  }
}

/** Tells a client that has said nothing yet why it is not served. */
export function turnAway(channel: Channel, failure: Failure): void {
  channel.send(encodeErrorFrame(failure));
  void channel.close();
}
