import { join } from 'node:path';
import { type EmbeddedNode, type NodeConfig, startNode } from '../../packages/node/src/index.ts';
import { useTemporaryDirectory } from './temporary-directory.ts';

/** Nodes in this process, on a real disk and loopback. They are stopped after each test, or after the suite. */
export function useRealNodes(defaults: Partial<NodeConfig> = {}, scope: 'test' | 'suite' = 'test') {
  /** By the name of their data directory. */
  const running = new Map<string, EmbeddedNode>();
  const directory = useTemporaryDirectory(scope, stopAll);

  async function start(data: string, config: Partial<NodeConfig> = {}): Promise<EmbeddedNode> {
    const dataDirectory = join(directory, data);
    const node = await startNode({ dataDirectory, join: [], log: () => {}, ...defaults, ...config });
    running.set(data, node);
    return node;
  }

  async function stop(which: string | EmbeddedNode): Promise<void> {
    const [data = '', node] = [...running].find((entry) => entry.includes(which)) ?? [];
    running.delete(data);
    await node?.stop();
  }

  async function stopAll(): Promise<void> {
    await Promise.all([...running.keys()].map(stop));
  }

  return { directory, running, start, stop, stopAll };
}
