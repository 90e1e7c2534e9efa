/** Runs many proxies in one process, and sends their ports to its parent. Arguments: their number, and the nodes. */
import { startProxy } from '../../../packages/proxy/src/index.ts';

const [count, ...nodes] = process.argv.slice(2);
const ports: number[] = [];
process.on('disconnect', () => process.exit());
while (ports.length < Number(count)) {
  // Each budget would count the memory of all proxies.
  const { redis } = await startProxy({ nodes, redis: { listen: '127.0.0.1:0' }, memoryBytesMax: 0, log: () => {} });
  ports.push(Number(redis.split(':')[1]));
}
process.send?.(ports);
