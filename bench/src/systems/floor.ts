import { randomBytes } from 'node:crypto';
import { Program } from '../../../e2e/src/program.ts';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { buildProgram } from '../client-process.ts';
import type { System } from './system.ts';

export const floor: System = {
  name: 'floor',
  program: undefined,
  async start(scene) {
    const file = await buildProgram('floor/main.ts', 'floor');
    const key = randomBytes(32).toString('hex');
    const start = async (port: number, followers: readonly string[]): Promise<string> => {
      const words = [...scene.launcher, process.execPath, file, `${port}`, key, ...followers];
      const server = new Program(words, { cwd: scene.directory });
      scene.servers.push(server);
      await server.printed(/^ready/m, 30_000);
      return `127.0.0.1:${port}`;
    };
    const [port = 0, ...others] = await freePorts(3);
    const followers = await Promise.all(others.map(async (other) => scene.peerAddress(await start(other, []))));
    const addresses = [await start(port, followers)];
    return {
      name: 'floor',
      addresses,
      redisAddresses: addresses,
      leader: async () => 0,
    };
  },
};
