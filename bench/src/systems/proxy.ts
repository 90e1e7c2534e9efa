import { command } from '../../../e2e/src/cluster-process.ts';
import { Program } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import type { System } from './system.ts';

const READY_TIMEOUT_MS = 60_000;

/**
 * The same nodes, with one `holdfast proxy` for all Redis connections.
 * @param nodeIndex of the node that the proxy reads from. The first one leads.
 */
export function behindProxy(nodes: System, nodeIndex: number, cli = command): System {
  return {
    ...nodes,
    async start(scene, program) {
      const running = await nodes.start(scene, program);
      const listen = `127.0.0.1:${await freePort()}`;
      // One address, so that every run reads from the same node.
      scene.proxy = new Program([
        program,
        cli,
        'proxy',
        '--node',
        running.addresses[nodeIndex] ?? '',
        '--redis',
        listen,
      ]);
      await scene.proxy.printed(/^ready /m, READY_TIMEOUT_MS);
      return { ...running, redisAddresses: [listen] };
    },
  };
}
