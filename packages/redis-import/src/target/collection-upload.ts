/** Writes a collection in bounded steps. All but the last go to a staging session, so no reader sees a partial copy. */
import { randomUUID } from 'node:crypto';
import { type CollectionMember, isRequestError, RequestError, type RequestOf } from '@holdfast/protocol';
import { DATABASE_SIGN } from '@holdfast/redis/values';
import { type ClusterClient, requestOptions } from '../cluster-client.ts';
import type { SourceMembers } from '../source/key-reader.ts';

type Load = RequestOf<'load-members'>;
type Destination = Pick<Load, 'id' | 'ifRevision' | 'ttlMs' | 'tags'>;

const STEP_MEMBERS_MAX = 1_000;
const STEP_BYTES_MAX = 256 * 1_024;
/** Each step renews this TTL, so the staging session expires if the import stops or stalls. */
const STAGING_TTL_MS = 120_000;

/**
 * @param destination called right before the last step
 * @returns false if the destination is not at the expected revision
 */
export async function uploadCollection(
  client: ClusterClient,
  collection: SourceMembers,
  destination: () => Destination,
): Promise<boolean> {
  const stagingId = `${DATABASE_SIGN}import-staging:${randomUUID()}`;
  let base: Load['base'] = null;
  let members: CollectionMember[] = [];
  let sizeBytes = 0;
  const send = (to: Destination) =>
    client.execute<'load-members'>(
      { type: 'load-members', kind: collection.kind, base, members, ...to },
      requestOptions,
    );
  try {
    for await (const member of collection.members()) {
      const memberBytes = member.name.length + member.value.length;
      if (members.length === STEP_MEMBERS_MAX || (members.length > 0 && sizeBytes + memberBytes > STEP_BYTES_MAX)) {
        const { revision } = await send({
          id: stagingId,
          ifRevision: base?.revision ?? null,
          ttlMs: STAGING_TTL_MS,
          tags: [],
        });
        base = { id: stagingId, revision };
        [members, sizeBytes] = [[], 0];
      }
      members.push(member);
      sizeBytes += memberBytes;
    }
    await send(destination());
    return true;
  } catch (error) {
    if (base !== null) await client.execute<'delete'>({ type: 'delete', ids: [stagingId] }).catch(() => {});
    if (isRequestError(error) && error.code === 'CONFLICT') return false;
    if (!isRequestError(error) || error.code !== 'NOT_FOUND') throw error;
    throw new RequestError({ code: 'NOT_READY', problem: 'a partly copied collection expired or was deleted' });
  }
}
