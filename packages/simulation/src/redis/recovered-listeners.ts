import { rootSecret } from '../cluster/platform.ts';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import type { World } from '../world/world.ts';
import type { Resp } from './resp-client.ts';
import { connectRedis, type RedisServer } from './simulated-socket.ts';

const SERVED_WITHIN_MS = 40_000;
const RETRY_MS = 500;

/**
 * Under faults, a client must accept `LOADING` for its token, `NOSCRIPT`, and an aborted transaction. After them, every
 * node and proxy must accept a token, run a script that was loaded elsewhere, and find an unchanged key unchanged.
 */
export async function checkListeners(world: World, servers: readonly RedisServer[]): Promise<void> {
  const { scheduler, tenants } = world;
  const random = world.random.clients.stream('listeners');
  const untilMs = scheduler.nowMs + SERVED_WITHIN_MS;
  const check = async (server: RedisServer, number: number): Promise<void> => {
    const loader = random.pick(servers);
    const token = tenants.get('') ?? rootSecret.toString();
    for (; ; await scheduler.sleep(RETRY_MS)) {
      const [sha] = await send(loader, [['SCRIPT', 'LOAD', `return ${number}`]]);
      const transaction = [['WATCH', 'unchanged'], ['MULTI'], ['EVALSHA_RO', String(sha), '0'], ['EXEC']];
      const replies = await send(server, [['AUTH', token], ...transaction]);
      if (String(replies) === `OK,OK,OK,QUEUED,${number}`) return;
      if (scheduler.nowMs > untilMs)
        throw new Violation('listeners recover', `${server.who} returns ${show(replies)} for ${show(transaction)}`);
    }
  };
  await Promise.all(servers.map(check));
}

function send(server: RedisServer, commands: readonly string[][]): Promise<Resp[]> {
  const client = connectRedis(server);
  return Promise.all(commands.map((words) => client.send(...words))).finally(client.end);
}
