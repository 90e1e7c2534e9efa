import { command } from '../../../e2e/src/cluster-process.ts';
import { freePort } from '../../../e2e/src/free-port.ts';
import { Program } from '../../../e2e/src/program.ts';
import type { System } from './system.ts';

const READY_TIMEOUT_MS = 60_000;

/** The same nodes, with one `holdfast proxy` for all Redis connections. */
export function behindProxy(nodes: System): System {
  return {
    ...nodes,
    async start(scene, program) {
      const running = await nodes.start(scene, program);
      const listen = `127.0.0.1:${await freePort()}`;
      // One address, so that every run reads from the same node.
      scene.proxy = new Program([program, command, 'proxy', '--node', running.addresses[0] ?? '', '--redis', listen]);
      await scene.proxy.printed(/^ready /m, READY_TIMEOUT_MS);
      return { ...running, redisAddresses: [listen] };
    },
  };
}
