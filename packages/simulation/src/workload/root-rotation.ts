import { isRequestError } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { rootSecret } from '../cluster/platform.ts';
import { Violation } from '../invariants/violation.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import { withRequester } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

/** The documented deadline for a node to close connections that authenticated with a withdrawn secret. */
const CLOSED_WITHIN_MS = 1_000;
const PAUSE_MS_MAX = 2_000;

/** Gives a node a second root secret, and withdraws it. Other clients go on with the first. */
export async function rotateRootSecret({ scheduler }: World, machine: Machine, random: Random): Promise<void> {
  await scheduler.sleep(random.between(0, PAUSE_MS_MAX));
  const { serving, incarnation } = machine;
  if (serving === undefined || incarnation === undefined) return;
  const secret = Buffer.from(random.bytes(32)).toString('hex');
  /** Runs `action` in the node's process. Resolves to false if that process has ended. */
  const inProcess = async (action: () => unknown): Promise<boolean> => {
    try {
      if (machine.incarnation === incarnation) await withRequester(machine, async () => action());
      return machine.incarnation === incarnation;
    } catch (error) {
      if (isRequestError(error)) return false;
      throw error;
    }
  };
  if (!(await inProcess(() => serving.setRootSecrets(rootSecret, Buffer.from(secret))))) return;
  const client = connectRedis(machine);
  const reply = await client.send('AUTH', secret);
  if (machine.incarnation === incarnation && reply instanceof Error && reply.message.startsWith('WRONGPASS'))
    throw new Violation('valid tokens are accepted', `${machine.who} refuses its next root secret`);
  const withdraw = (): Promise<void> => {
    serving.setRootSecrets(rootSecret);
    return incarnation.sleep(CLOSED_WITHIN_MS);
  };
  if (!(await inProcess(withdraw)) || reply !== 'OK') return;
  if ((await client.send('ECHO', 'served')) === 'served')
    throw new Violation('ended tokens are refused', `${machine.who} still accepts a withdrawn root secret`);
}
