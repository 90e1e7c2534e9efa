/** The network between three zones: every connection from one zone to another passes through `relay.c`. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Program } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import type { Scene } from '../processes.ts';

export const zones: readonly number[] = [0, 1, 2];
const ECHOES = 100;

export class ZoneNetwork {
  readonly #relay: Program;
  #lastOrder: Promise<unknown> = Promise.resolve();

  private constructor(relay: Program) {
    this.#relay = relay;
  }

  /** Compiles the relay and starts it. It ends with the scene. */
  static async start(scene: Scene): Promise<ZoneNetwork> {
    const program = join(scene.directory, 'relay');
    await new Program(['cc', '-O2', '-o', program, fileURLToPath(new URL('relay.c', import.meta.url))]).succeeded();
    const relay = new Program([program]);
    scene.servers.push(relay);
    return new ZoneNetwork(relay);
  }

  /** The address at which other zones reach a listener on loopback. */
  readonly remote = async (address: string): Promise<string> => {
    const port = await freePort();
    await this.#order(`relay ${port} ${address.split(':')[1]}`);
    return `127.0.0.1:${port}`;
  };

  setRoundTrip(roundTripMs: number): Promise<void> {
    return this.#order(`delay ${Math.round(500 * roundTripMs)} 0`);
  }

  /** The median round trip to an echo server, within a zone and between zones. */
  async measure(): Promise<{ readonly withinMs: number; readonly betweenMs: number }> {
    const server = createServer({ noDelay: true }, (socket) => socket.on('error', () => {}).pipe(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    try {
      return { withinMs: await echoMs(address), betweenMs: await echoMs(await this.remote(address)) };
    } finally {
      server.close();
    }
  }

  /** The relay takes one order at a time. */
  async #order(line: string): Promise<void> {
    const { child } = this.#relay;
    this.#lastOrder = this.#lastOrder.then(() => {
      child.stdin.write(`${line}\n`);
      return this.#relay.whileRunning(once(child.stdout, 'data'));
    });
    await this.#lastOrder;
  }
}

async function echoMs(address: string): Promise<number> {
  const socket = connect({ host: '127.0.0.1', port: Number(address.split(':')[1]), noDelay: true });
  const samplesMs: number[] = [];
  for (let echo = 0; echo < ECHOES; echo++) {
    await sleep(1);
    const startMs = performance.now();
    socket.write('x');
    await once(socket, 'data');
    samplesMs.push(performance.now() - startMs);
  }
  socket.destroy();
  return samplesMs.sort((a, b) => a - b)[ECHOES / 2] ?? Number.NaN;
}
