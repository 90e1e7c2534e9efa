/** How the Redis clients of a test reach the cluster: at the nodes' own listeners, or through proxies. */
import { rotations } from './cluster-process.ts';
import { ProxyProcess } from './proxy-process.ts';

/** `npm run prove -- NAME --proxy` sets the variable, also for child processes. */
export const isThroughProxy = process.env.HOLDFAST_TEST_ROUTE === 'proxy';

export type Proxies = readonly ProxyProcess[] & AsyncDisposable;

/** One proxy for each node, which uses that node until it fails. None on the direct route. */
export async function startProxies(nodes: readonly string[], isWanted = isThroughProxy): Promise<Proxies> {
  const proxies: ProxyProcess[] = [];
  const dispose = async (): Promise<void> => void (await Promise.all(proxies.map((proxy) => proxy.kill())));
  try {
    for (const addresses of isWanted ? rotations(nodes) : [])
      proxies.push(await ProxyProcess.start(addresses, ['--no-spread']));
  } catch (error) {
    await dispose();
    throw error;
  }
  return Object.assign(proxies, { [Symbol.asyncDispose]: dispose });
}
