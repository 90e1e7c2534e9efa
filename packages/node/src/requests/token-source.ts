import type { TokenSource } from '@holdfast/frontend';
import { type Answers, type Failure, RequestError, type RequestSink, type TokenInfo } from '@holdfast/protocol';
import type { MemberContext } from '../member/context.ts';
import type { Failover } from './failover.ts';

/** Longer than an election, and shorter than a client waits for the handshake. */
const SYNC_TIMEOUT_MS = 2_000;
const lagging: Failure = { code: 'NOT_READY', problem: 'this node lags too far behind the leader to verify tokens' };

/** The token table of a member's replica, confirmed by a linearizable read. A peer answers that while the replica lags. */
export function tokenSourceOf({ replica }: MemberContext, failover: Failover): TokenSource {
  /** Revocations that the replica has not applied yet. */
  const revoked = new Set<string>();
  const localIds = (): Set<string> => new Set(replica.machine.tokens.list().map(idOf));
  return {
    find(name) {
      const token = replica.machine.tokens.get(name);
      return token !== undefined && revoked.size > 0 && revoked.has(idOf(token)) ? undefined : token;
    },
    nowMs: () => replica.clusterClock.nowMs(),
    async sync() {
      const before = localIds();
      const current = await listIds(failover).catch((error: RequestError) => {
        if (error.code === 'NOT_READY' && failover.isForwarding) return listIds(failover);
        throw error;
      });
      const after = localIds();
      for (const id of before) if (!current.has(id)) revoked.add(id);
      for (const id of revoked) if (!after.has(id)) revoked.delete(id);
      // A valid token that this node does not know yet must not be refused as invalid.
      for (const id of current) if (!before.has(id) && !after.has(id)) throw new RequestError(lagging);
    },
  };
}

function listIds(sink: RequestSink): Promise<Set<string>> {
  return new Promise((resolve, reject) => {
    sink.submitQuery(
      { type: 'list-tokens' },
      SYNC_TIMEOUT_MS,
      {
        reply: (_number, _operation, answer) => resolve(new Set((answer as Answers['list-tokens']).items.map(idOf))),
        fail: (_number, failure) => reject(new RequestError(failure)),
      },
      0,
    );
  });
}

/** A name can be used again. */
function idOf({ name, createdAt }: TokenInfo): string {
  return `${name} ${createdAt}`;
}
