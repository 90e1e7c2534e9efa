import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { Authenticator, RequestService } from '@holdfast/frontend';
import type { Executor, RequestSink } from '@holdfast/protocol';
import { RedisPort, redisExecutor, SharedState } from '@holdfast/redis';
import type { Environment, Replica } from '@holdfast/replica';
import type { Life } from '../process/life.ts';
import { RespClient } from './resp-client.ts';

const latencyMs = 0.1;

/** The product's request service and Redis listener on a simulated node. Only the sockets are replaced. */
export class SimulatedListener {
  readonly requests: RequestService;
  readonly executor: Executor;
  readonly #environment: Environment;
  readonly #life: Life;
  #port: RedisPort | undefined;

  constructor(environment: Environment, life: Life, collectionPageBytes: number) {
    this.#environment = environment;
    this.#life = life;
    this.requests = new RequestService({ ...environment, meter: environment.meters.requests, log: environment.report });
    this.executor = redisExecutor(this.requests, {
      random: environment.random,
      subscriberCount: () => 0,
      collectionPageBytes,
    });
  }

  attach(replica: Replica): void {
    const { clock, meters } = this.#environment;
    // No cluster queries are sent here.
    this.requests.attach(replica.requests as RequestSink, () => replica.clusterClock.nowMs(), replica.requests);
    this.#port = RedisPort.unbound(
      {
        ...this.#environment,
        requests: this.requests,
        authenticator: new Authenticator({ mode: 'remote', clock, onRefusal: () => {} }),
        shared: new SharedState({ reachable: () => [], request: () => Promise.reject(new Error('no peers')) }, () => 0),
        hasStarted: () => true,
        otherPorts: async () => [],
        publishElsewhere: () => {},
        get timeMs() {
          return replica.clusterClock.nowMs();
        },
      },
      { meter: meters.redis, keyspace: async () => undefined },
    );
  }

  connect(): RespClient {
    const life = this.#life;
    let inbound = '';
    // One buffer keeps the bytes in order across a pause of the process.
    const deliver = (): void => {
      const bytes = Buffer.from(inbound, 'latin1');
      inbound = '';
      if (!client.isClosed && bytes.length > 0) socket.emit('data', bytes);
    };
    const client = new RespClient((text) => {
      inbound += text;
      life.after(latencyMs, deliver);
    });
    const close = (): void => {
      client.onClose();
      life.after(0, () => socket.emit('close'));
    };
    const socket = Object.assign(new EventEmitter(), {
      remoteAddress: '127.0.0.1',
      writableLength: 0,
      write: (bytes: Buffer) => life.effect() && client.onData(bytes.toString('latin1')),
      pause: () => {},
      resume: () => {},
      destroy: close,
      destroySoon: close,
    });
    this.#port?.accept(socket as unknown as Socket);
    return client;
  }
}
