import type { Machine } from '../src/cluster/machine.ts';
import type { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import type { Resp, RespClient } from '../src/redis/resp-client.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

/** A RESP3 connection that records its replies and invalidations in the order of their arrival. */
export class Reader {
  readonly client: RespClient;
  readonly received: Resp[] = [];
  #invalidated: Resp[] = [];

  constructor(machine: Machine | ProxyMachine) {
    this.client = connectRedis(machine);
    this.client.onPush = ([kind, keys]) =>
      queueMicrotask(() => {
        this.received.push([kind, keys]);
        this.#invalidated.push(...[keys].flat());
      });
  }

  /** Sends one pipeline, and returns its last reply. */
  async send(...commands: readonly string[]): Promise<Resp> {
    const record = (reply: Resp): Resp => this.received[this.received.push(reply) - 1];
    return (await Promise.all(commands.map((command) => this.client.send(...command.split(' ')).then(record)))).at(-1);
  }

  /** The keys since the last call; null stands for all. */
  takeInvalidated(): Resp[] {
    return this.#invalidated.splice(0);
  }
}
