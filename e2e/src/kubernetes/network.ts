/** A network namespace and a new address for each pod, around a bridge in the test's own namespace. */
import { Program } from '../program.ts';

export const GATEWAY = '10.77.0.254';

export interface Sandbox {
  readonly namespace: string;
  readonly address: string;
  remove(): Promise<void>;
}

let created = 0;

function ip(commands: readonly string[], ...options: string[]): Promise<void> {
  const program = new Program(['ip', ...options, '-batch', '-']);
  program.child.stdin.end(`${commands.join('\n')}\n`);
  return program.succeeded();
}

export function createBridge(): Promise<void> {
  // A bridge without an address of its own takes that of a port, and changes it as pods come and go.
  const bridge = 'link add switch address 02:00:00:00:00:01 type bridge';
  return ip(['link set lo up', bridge, `address add ${GATEWAY}/16 dev switch`, 'link set switch up']);
}

export async function createSandbox(): Promise<Sandbox> {
  const serial = created++;
  const namespace = `pod${serial}`;
  const address = `10.77.${1 + Math.floor(serial / 250)}.${1 + (serial % 250)}`;
  const pair = `link add ${namespace} type veth peer name eth0 netns ${namespace}`;
  await ip([`netns add ${namespace}`, pair, `link set ${namespace} master switch up`]);
  await ip([`address add ${address}/16 dev eth0`, 'link set lo up', 'link set eth0 up'], '-n', namespace);
  return { namespace, address, remove: () => ip([`link delete ${namespace}`, `netns delete ${namespace}`]) };
}
