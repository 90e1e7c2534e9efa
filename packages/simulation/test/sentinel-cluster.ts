import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { SentinelListener } from '@holdfast/redis';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { RespClient } from '../src/redis/resp-client.ts';

/** A virtual cluster whose nodes have Sentinel ports. The Redis address of a node is `NAME:6379`. */
export class SentinelCluster extends VirtualCluster {
  readonly #ports = new Map<Machine, SentinelListener>();

  /**
   * @param without the names of machines that have no Sentinel port
   * @param isWildcard listen on all interfaces, and advertise nothing. Clients connect to the host `dialed`.
   */
  static async open(seed = 1, nodes = 3, without: string[] = [], isWildcard = false): Promise<SentinelCluster> {
    const cluster = new SentinelCluster({ seed, nodes, hasDiskEngine: false });
    for (const machine of cluster.machines) {
      const { name } = machine;
      const sentinel = without.includes(name) ? {} : { sentinel: `${name}:26379` };
      const address = isWildcard ? { listen: '0.0.0.0:6379' } : { listen: '127.0.0.1:6379', advertise: `${name}:6379` };
      machine.config = { redis: { ...address, ...sentinel, plaintext: true } };
      machine.adapt = (platform) => ({
        ...platform,
        async openSentinelListener(listen, backend) {
          const port = SentinelListener.unbound(listen, backend);
          cluster.#ports.set(machine, port);
          return port;
        },
      });
    }
    cluster.operator.bootstrap();
    await cluster.settle();
    await cluster.run(1_000);
    return cluster;
  }

  /** The machines on which a node runs. */
  get up(): Machine[] {
    return this.running.map(({ machine }) => machine);
  }

  named(name: string | undefined): Machine {
    return this.machines.find((machine) => machine.name === name) ?? assert.fail(`there is no machine ${name}`);
  }

  /** The master that each Sentinel names; undefined if it closes the connection. */
  masters(machines = this.up, name = 'mymaster'): Promise<(string | undefined)[]> {
    const queryMaster = async (machine: Machine): Promise<string | undefined> => {
      const client: RespClient = new RespClient((text) => send(text));
      const send = this.#connect(machine, (text) => (text === undefined ? client.onClose() : client.onData(text)));
      const reply = await client.send('SENTINEL', 'get-master-addr-by-name', name);
      return Array.isArray(reply) ? reply[0] : undefined;
    };
    return this.complete(Promise.all(machines.filter((machine) => this.#ports.has(machine)).map(queryMaster)));
  }

  /** The master on which these Sentinels agree. */
  async master(machines = this.up): Promise<Machine> {
    const names = await this.masters(machines);
    assert.equal(new Set(names).size, 1, `the Sentinels name ${names}`);
    return this.named(names[0]);
  }

  /** A list that grows by `FROM>TO` with every `+switch-master`, and by `closed` at the end of the connection. */
  subscribe(machine: Machine, name = 'mymaster'): string[] {
    const events: string[] = [];
    const send = this.#connect(machine, (text) => {
      if (text === undefined) events.push('closed');
      const [, named, from, to] = /(\w+) (\w+) 6379 (\w+) 6379/.exec(text ?? '') ?? [];
      if (named === name) events.push(`${from}>${to}`);
    });
    send('SUBSCRIBE +switch-master\r\n');
    return events;
  }

  async drain(machine: Machine, forMs: number): Promise<void> {
    const nodeId = machine.member?.nodeId ?? assert.fail();
    await this.complete(this.requester(machine).request({ type: 'drain', nodeId, forMs }));
  }

  /** No packet passes between them, and neither is told. */
  cut(one: Machine, others: readonly Machine[]): void {
    for (const other of others) {
      this.world.network.setLink(one.name, other.name, 'stalled');
      this.world.network.setLink(other.name, one.name, 'stalled');
    }
  }

  /** @param receive gets undefined when the node closes the connection */
  #connect(machine: Machine, receive: (text: string | undefined) => void): (text: string) => void {
    const close = (): void => {
      if (!socket.writable) return;
      socket.writable = false;
      socket.emit('close');
      receive(undefined);
    };
    const write = (bytes: Buffer): void => receive(bytes.toString());
    const fields = { localAddress: 'dialed', writable: true, write, end: close, destroy: close };
    const socket = Object.assign(new EventEmitter(), fields);
    this.#ports.get(machine)?.accept(socket as unknown as Socket);
    return (text) => void machine.incarnation?.after(0, () => socket.emit('data', Buffer.from(text)));
  }
}
