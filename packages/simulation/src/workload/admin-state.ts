/** Tokens and a quota, which are written once the cluster has formed and must outlast every later phase of a run. */
import {
  type CreateTokenCommand,
  formatToken,
  type Request,
  sinceVersion,
  TOKEN_SECRET_BYTES,
  verifierOf,
} from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';
import { Violation } from '../invariants/violation.ts';
import { matches, show } from '../model/compare.ts';
import type { World } from '../world/world.ts';
import { ClientProcess } from './native-client.ts';

export const lastingScope = { prefix: 'lasting/', db: 1 };
/** The token that is not revoked. It may read `lastingScope`. */
export const keptToken: string = formatToken('kept', new Uint8Array(TOKEN_SECRET_BYTES).fill(7));
const quota = { ...lastingScope, sessionsMax: 7, sizeBytesMax: 70_000, evictAfterMs: 700 };

/**
 * Creates three tokens, revokes one, and sets a quota. Returns a function that checks them at the end of the run, or
 * undefined if a write fails.
 */
export async function writeAdminState(world: World, cluster: Cluster): Promise<(() => Promise<void>) | undefined> {
  const random = world.random.clients.stream('lasting state');
  const send = async (request: Request, requestId?: string): Promise<boolean> => {
    const client = new ClientProcess(
      world,
      cluster.running.map(({ machine }) => machine),
    );
    return (await client.call(request, undefined, requestId).finally(() => client.close())).ok;
  };
  const creation = (name: string, token = formatToken(name, random.bytes(TOKEN_SECRET_BYTES))): CreateTokenCommand => {
    const verifier = verifierOf(Buffer.from(token));
    return { type: 'create-token', name, role: 'read', ...lastingScope, validMs: null, ...verifier };
  };
  const revoked = creation('revoked');
  const requestId = `${Buffer.from(random.bytes(16)).toString('hex')}:${world.model.history.at().timeMs}:1`;
  const written = await Promise.all([
    send(creation('kept', keptToken)),
    send(revoked, requestId),
    send({ type: 'set-quota', ...quota }),
  ]);
  const isRemembered = cluster.running.some(({ node }) => node.replica.machine.version >= sinceVersion.revokedTokens);
  if (written.includes(false) || !(await send({ type: 'revoke-token', name: 'revoked' }))) return undefined;
  const hasHelpdesk = await send({ ...creation('helpdesk'), role: 'helpdesk' });
  return async () => {
    // Replay the creation under its old request ID. That must not bring the revoked token back.
    await send(revoked, requestId);
    // Nor must a repeated deployment, which sends it as a new request.
    if (isRemembered && (await send(revoked)))
      throw new Violation('tokens and quotas last', 'a revoked token was created again');
    for (const { machine, node } of cluster.running) {
      const { tokens, quotas } = node.replica.machine;
      const role = tokens.get('helpdesk')?.role;
      if (role === undefined ? hasHelpdesk : role !== 'helpdesk')
        throw new Violation('tokens and quotas last', `${machine.who} has the helpdesk as ${role}`);
      const actual = {
        kept: tokens.get('kept') ?? null,
        revoked: tokens.get('revoked') ?? null,
        quota: quotas.list().find(({ prefix }) => prefix === lastingScope.prefix) ?? null,
      };
      if (!matches({ kept: { role: 'read', ...lastingScope, expiresAt: null }, revoked: null, quota }, actual))
        throw new Violation('tokens and quotas last', `${machine.who} has ${show(actual)}`);
    }
  };
}
