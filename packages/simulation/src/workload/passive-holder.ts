import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import { isProxy } from '../proxies/proxy-routes.ts';
import { connectRedis, type RedisServer } from '../redis/simulated-socket.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

/**
 * Opens a connection that only waits for messages, notifications, invalidations or a BLPOP, and checks that no push is
 * outside the token's scope. It sends no further command that could be refused, so the returned function reports the
 * token as accepted (`served`) while the connection is open and the server is running.
 */
export function holdPassively(
  world: World,
  server: RedisServer,
  token: string,
  prefix: string,
  random: Random,
): () => Promise<'served' | 'unavailable' | 'closed'> {
  const client = connectRedis(server);
  const command = random.pick([
    ['PSUBSCRIBE', '*'],
    ['PSUBSCRIBE', '__key*'],
    ['SUBSCRIBE', '__keyevent@0__:set', '__keyevent@0__:del', '__keyevent@0__:expired'],
    ['CLIENT', 'TRACKING', 'ON', 'BCAST'],
    ['BLPOP', `${prefix}empty`, '0'],
  ]);
  client.onPush = ([kind, ...rest]) => {
    const subjects = kind === 'invalidate' ? [rest[0] ?? []].flat() : /message$/.test(String(kind)) ? [rest] : [];
    // Exempt the proxy that skips permission checks: it leaks events that it received with other clients' tokens.
    if (isProxy(server) && server.isCompromised) return;
    if (subjects.some((subject) => !String(subject).includes(prefix)))
      world.fail(new Violation('scopes hold', `${server.who} sends ${show(rest)} to a token for ${prefix}`));
  };
  const accepted = client.send('HELLO', '3', 'AUTH', 'default', token).then(Array.isArray);
  void accepted.then((isAccepted) => (isAccepted ? void client.send(...command) : client.end()));
  return async () => {
    if (!(await accepted) || client.isClosed) return 'closed';
    return server.incarnation?.isPaused ? 'unavailable' : 'served';
  };
}
