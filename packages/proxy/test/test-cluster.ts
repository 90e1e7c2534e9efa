/** Nodes and proxies in this process. The test controls the native connections between them. */

import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { processGauges, systemClock } from '@holdfast/node/process';
import { formatToken, frameKinds, type RequestOf, verifierOf } from '@holdfast/protocol';
import { RedisListener } from '@holdfast/redis';
import type { Channel, Dialler } from '@holdfast/transport';
import { createDialler } from '@holdfast/transport/dialler';
import { atTurnEnd } from '@holdfast/transport/turn';
import { Redis, type RedisOptions } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import type { NodeConfig } from '../../node/src/index.ts';
import { type ProxySettings, RedisProxy } from '../src/index.ts';

export type Rights = Pick<RequestOf<'create-token'>, 'role'> & { readonly prefix?: string; readonly db?: number };

export async function until(what: string, holds: () => unknown, timeoutMs = 30_000): Promise<void> {
  for (const endMs = performance.now() + timeoutMs; !(await holds()); await sleep(10))
    if (performance.now() > endMs) throw new Error(`not within ${timeoutMs} ms: ${what}`);
}

/** The network between one proxy and the nodes. */
class Network implements Dialler {
  isDown = false;
  dials = 0;
  readonly channels = new Set<Channel>();
  /** Decides about each frame that the proxy sends. One that it keeps can be delivered later. */
  intercept: ((frame: Buffer, deliver: () => void, address?: string) => void) | undefined;
  readonly #dialler = createDialler();

  readonly dial: Dialler['dial'] = async (...args) => {
    if (this.isDown) throw new Error('the network is down');
    this.dials += 1;
    const channel = await this.#dialler.dial(...args);
    const send = channel.send.bind(channel);
    const confirmations: Uint8Array[][] = [];
    channel.send = (...parts) => {
      if (parts[0]?.[0] === frameKinds.confirm) confirmations.push(parts);
      const sent = confirmations.length;
      const deliver = (): void => {
        send(...parts);
        // Repeat the confirmations that overtook this frame, which they cannot do on a real connection.
        for (const confirmation of confirmations.slice(sent)) send(...confirmation);
      };
      if (this.intercept === undefined) deliver();
      else this.intercept(Buffer.concat(parts), deliver, args[0]);
    };
    this.channels.add(channel);
    return channel;
  };

  /** Breaks all connections, as the failure of a node would. */
  cut(): void {
    for (const channel of this.channels) channel.abort(new Error('the connection was cut'));
    this.channels.clear();
  }

  /** Delivers the next frame that has this text, and cuts the connections when its reply arrives. */
  loseReplyTo(text: string, isApplied: () => Promise<unknown>): void {
    this.intercept = (frame, deliver) => {
      deliver();
      if (!frame.includes(text)) return;
      this.intercept = undefined;
      for (const channel of this.channels) channel.onFrame = () => {};
      void until('the request has taken effect', isApplied).then(() => this.cut());
    };
  }

  close(): Promise<void> {
    return this.#dialler.close();
  }
}

export interface TestProxy {
  readonly proxy: RedisProxy;
  readonly port: number;
  readonly network: Network;
  readonly warnings: string[];
  /** A client that neither reconnects nor retries, so that it hides nothing. */
  connect(options?: RedisOptions): Redis;
  /** A connection that seems to come from another host. */
  connectFromAfar(): Redis;
  socket(): Socket;
}

/** The address from which `connectFromAfar` connects. The proxy is told another one. */
export const farHost = '127.0.0.2';

export class TestCluster implements AsyncDisposable {
  readonly rootSecret = randomBytes(32).toString('hex');
  readonly servers: RedisNode[] = [];
  readonly #closers: (() => unknown)[] = [];
  #root: Client | undefined;

  /** Unless `config` sets `auth`, the node also serves local clients that have no token. */
  async addNode(config: Partial<NodeConfig> = { token: Buffer.from(this.rootSecret) }): Promise<RedisNode> {
    const server = await startRedisNode({ join: this.addresses, auth: 'remote', ...config });
    this.servers.push(server);
    return server;
  }

  get addresses(): string[] {
    return this.servers.map(({ node }) => node.address);
  }

  get root(): Client {
    this.#root ??= this.client(this.rootSecret);
    return this.#root;
  }

  client(token: string): Client {
    const client = new Client({ nodes: this.addresses, token, timeoutMs: 30_000 });
    this.#closers.push(() => client.close());
    return client;
  }

  async createToken(name: string, { role, prefix, db }: Rights = { role: 'app' }): Promise<string> {
    const token = formatToken(name, randomBytes(32));
    const rights = { name, role, prefix: prefix ?? null, db: db ?? null, validMs: null };
    await this.root.execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) });
    return token;
  }

  /** A client of a node's own Redis port. */
  direct(options: RedisOptions = {}, at = 0): Redis {
    return this.#redis({ port: this.servers[at]?.port ?? 0, ...options });
  }

  async addProxy(settings: Partial<ProxySettings> = {}): Promise<TestProxy> {
    const network = new Network();
    const warnings: string[] = [];
    const proxy = await RedisProxy.start(
      {
        clock: systemClock,
        random: Math.random,
        randomBytes,
        soon: atTurnEnd,
        dialler: network,
        gauges: processGauges,
      },
      { nodes: this.addresses.slice(-1), spread: false, log: (_, message) => warnings.push(message), ...settings },
      (backend, statistics) => RedisListener.open({ listen: '127.0.0.1:0' }, backend, statistics),
    );
    const accept = proxy.listener.accept.bind(proxy.listener);
    proxy.listener.accept = (socket) =>
      accept(
        socket.remoteAddress === farHost
          ? Object.defineProperty(socket, 'remoteAddress', { value: '192.0.2.7' })
          : socket,
      );
    this.#closers.push(() => proxy.stop().then(() => network.close()));
    const port = Number(proxy.listener.address.split(':')[1]);
    return {
      proxy,
      port,
      network,
      warnings,
      connect: (options) => this.#redis({ port, ...options }),
      connectFromAfar: () => this.#redis({ port, localAddress: farHost } as RedisOptions),
      socket: () => {
        const socket = connect(port, '127.0.0.1').on('error', () => {});
        this.#closers.push(() => socket.destroy());
        return socket;
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const close of this.#closers.toReversed()) await close();
    await Promise.all(this.servers.map((server) => server[Symbol.asyncDispose]()));
  }

  #redis({ localAddress, ...options }: RedisOptions & { localAddress?: string }): Redis {
    class FromAddress {
      check = (): boolean => true;
      disconnect = (): void => void this.#socket?.destroy();
      #socket: Socket | undefined;
      async connect(): Promise<Socket> {
        this.#socket = connect({ port: options.port ?? 0, host: '127.0.0.1', localAddress });
        return this.#socket;
      }
    }
    const redis = new Redis({
      host: '127.0.0.1',
      retryStrategy: null,
      enableReadyCheck: false,
      disableClientInfo: true,
      ...(localAddress !== undefined && { Connector: FromAddress as never }),
      ...options,
    });
    this.#closers.push(() => redis.disconnect());
    return redis.on('error', () => {});
  }
}

/** A cluster from before the first test of the calling suite until after its last. */
export function useCluster(size: number, config?: (cluster: TestCluster) => Partial<NodeConfig>): TestCluster {
  const cluster = new TestCluster();
  before(async () => {
    for (let count = 0; count < size; count += 1) await cluster.addNode(config?.(cluster));
  });
  after(() => cluster[Symbol.asyncDispose]());
  return cluster;
}
