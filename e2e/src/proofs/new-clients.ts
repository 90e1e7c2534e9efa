import { type ClientCost, costOfClients, stormOfClients } from '../new-clients.ts';
import { print, seconds } from './telling.ts';

export async function proveNewClients(clients: number): Promise<boolean> {
  const shown = ({ nodeMs, clientMs }: ClientCost) => `node ${nodeMs.toFixed(1)} ms, client ${clientMs.toFixed(1)} ms`;
  const direct = await costOfClients(clients, 'direct');
  print(`processor time for each new client: ${shown(direct)}`);
  print(`through libp2p, as clients of the first release come: ${shown(await costOfClients(clients, 'libp2p'))}`);
  const { openedMs, kills } = await stormOfClients(clients);
  print(`${clients} clients at once: all served after ${seconds(openedMs)}`);
  for (const { killed, servedMs, isDeposed } of kills) {
    print(`${killed} killed: all served after ${seconds(servedMs)}${isDeposed ? ', and the leader was DEPOSED' : ''}`);
  }
  const isCheap = direct.nodeMs <= 4 && direct.clientMs <= 10;
  return isCheap && openedMs <= 5_000 && kills.every(({ servedMs, isDeposed }) => servedMs <= 2_000 && !isDeposed);
}
