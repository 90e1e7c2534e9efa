import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const relay = 'packages/proxy/src/relay.ts';
const checkedUnits = 'packages/redis/src/proxies/checked-units.ts';
const remoteAccess = 'packages/redis/src/access/remote-access.ts';
const service = 'packages/redis/src/proxies/proxy-service.ts';

/** Bugs in the Redis proxy, and in the node's side of it. */
export const proxyBugs: readonly PlantedBug[] = [
  {
    name: 'proxy: two layers retry a write',
    source: 'only the layer that keeps the request ID may retry',
    breaks: 'a write whose outcome the native client cannot learn is sent again under a new ID, and applied twice',
    patches: [
      {
        file: relay,
        find: '? this.#write(upstream, request, waitMs, origins)',
        replace: `? this.#write(upstream, request, waitMs, origins).catch((error) =>
          failureOf(error).code === 'OUTCOME_UNKNOWN' ? this.#write(upstream, request, waitMs, origins) : Promise.reject(error))`,
      },
    ],
    foundBy: ['commands once'],
  },
  {
    name: "proxy: a node trusts the sender's principal",
    source: 'an internal request names its principal, which a client must not choose',
    breaks: 'a proxy that claims more rights for a token writes outside the scope of that token',
    patches: [
      { file: remoteAccess, find: 'decodeOutput, encodeUnits }', replace: 'decodeOutput, encodeInput, encodeUnits }' },
      { file: remoteAccess, find: 'return encodeUnits(units);', replace: 'return encodeInput(_principal, units);' },
      { file: checkedUnits, find: 'import { decodeUnits }', replace: 'import { decodeInput, decodeUnits }' },
      {
        file: checkedUnits,
        find: 'requester: Requester): Unit[] {',
        replace: `requester: Requester, isWrite = false): Unit[] {
  if (isWrite) return decodeInput(encoded, requester.service, executableOf);`,
      },
      {
        file: service,
        find: 'const units = checkedUnits(encoded, requester);',
        replace: `const units = checkedUnits(encoded, requester, true);
    requester = units[0]?.calls[0]?.requester ?? requester;`,
      },
    ],
    foundBy: ['scopes hold', ...wrongReplies],
  },
  {
    name: 'proxy: an abandoned write is not fenced off',
    source: "the native client's fence goes by key names, which the writes of a proxy hide",
    breaks: 'a node that gets the copy of an abandoned save late applies it after the logout',
    patches: [
      {
        file: 'packages/client/src/dispatcher.ts',
        find: 'new AbandonedWrites(settings.proxy !== undefined)',
        replace: 'new AbandonedWrites()',
      },
    ],
    foundBy: ['no late write'],
  },
];
