/**
 * Nodes and proxies keep batches, waiters, feeds and fences for each token. So the Redis workloads divide their keys
 * between two tenants, and connect with the tenant's token, a token that both share, or the root secret.
 */
import { formatToken, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { rootSecret } from '../cluster/platform.ts';
import type { WorkloadKind } from '../faults/kinds.ts';
import { ClientProcess } from '../workload/native-client.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { RespClient } from './resp-client.ts';

/** Not database 0, where a flush would break other workloads' checks. */
export const CACHED_DATABASE = 1;
/** The other seeds have no tenants, because a cluster without tokens takes other code paths. */
const TENANTS_CHANCE = 0.6;
/** A proxy keeps long polls open for each token. If these limits are lowered, the polls would lock each other out. */
const pollLimits = ['replica.waitingWatchesMax', 'node.openRequests', 'node.openRequestBytes'];

export const tenantPrefixes = {
  queues: ['queue:a:', 'queue:b:'],
  streams: ['stream:a:', 'stream:b:'],
  caching: ['cached:a:', 'cached:b:'],
  notifications: ['notified:a:', 'notified:b:'],
  'late-writes': ['late:a:', 'late:b:'],
} as const satisfies Partial<Record<WorkloadKind, readonly string[]>>;

/** Fills `world.tenants` for the seed's workloads. */
export async function createTenants(world: World, machines: readonly Machine[]): Promise<void> {
  const { workload, companions, thresholds } = world.profile;
  const random = world.random.clients.stream('tenants');
  const scopes = Object.entries(tenantPrefixes)
    .filter(([kind]) => [workload, ...companions].some((other) => other === kind))
    .flatMap(([kind, all]) => all.map((prefix) => ({ prefix, db: kind === 'caching' ? CACHED_DATABASE : 0 })));
  if (scopes.length === 0 || !random.chance(TENANTS_CHANCE) || pollLimits.some((name) => name in thresholds)) return;
  const admin = new ClientProcess(world, machines);
  await Promise.all(
    [...scopes, { prefix: null, db: null }].map(async (scope, at) => {
      const rights = { name: `tenant-${at}`, role: 'app', ...scope, validMs: null } as const;
      const token = formatToken(rights.name, random.bytes(TOKEN_SECRET_BYTES));
      const { ok } = await admin.call({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) });
      if (ok) world.tenants.set(scope.prefix ?? '', token);
    }),
  );
  admin.close();
}

/** The token of the tenant that owns a key or channel, if the seed has one. */
export function ownerOf({ tenants }: World, key: string): string | undefined {
  return [...tenants].find(([prefix]) => prefix !== '' && key.startsWith(prefix))?.[1];
}

/** Sends AUTH with some token that may use `key`, if the seed has tenants. Resolves to false if that fails. */
export async function logIn(world: World, client: RespClient, key: string, random: Random): Promise<boolean> {
  if (world.tenants.size === 0) return true;
  const token = random.chance(0.6) ? ownerOf(world, key) : random.chance(0.5) ? world.tenants.get('') : undefined;
  world.counts.tenantLogins += 1;
  return (await client.send('AUTH', token ?? rootSecret.toString())) === 'OK';
}
