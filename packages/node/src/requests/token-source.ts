import type { TokenSource } from '@holdfast/frontend';
import {
  type Answers,
  type Failure,
  RequestError,
  type RequestSink,
  responseTo,
  type TokenInfo,
  timeouts,
} from '@holdfast/protocol';
import type { MemberContext } from '../member/context.ts';
import type { Failover } from './failover.ts';

const lagging: Failure = { code: 'NOT_READY', problem: 'this node lags too far behind the leader to verify tokens' };

/**
 * Looks up tokens in the local replica, which may be stale. `sync` therefore lists the valid tokens with a linearizable
 * read. While the replica lags, a peer serves that read.
 */
export function tokenSourceOf({ replica }: MemberContext, failover: Failover): TokenSource {
  /**
   * The result of the latest successful `sync`. `valid` holds the token IDs that its read returned. `before` holds the
   * IDs that the local replica had when that `sync` began.
   */
  let confirmed: { readonly number: number; readonly valid: Set<string>; readonly before: Set<string> } | undefined;
  let started = 0;
  const localIds = (): Set<string> => new Set(replica.machine.tokens.list().map(idOf));
  return {
    find(name) {
      const token = replica.machine.tokens.get(name);
      if (token === undefined || confirmed === undefined || confirmed.valid.has(idOf(token))) return token;
      // The replica has this token, but the last `sync` did not list it. Either it was created since, or the replica
      // has not applied its revocation yet. Hide it until a `sync` lists it.
      // Monitoring must work even if syncs fail, so accept a token with the `monitor` role that reached the replica
      // after that `sync` began.
      return token.role === 'monitor' && !confirmed.before.has(idOf(token)) ? token : undefined;
    },
    nowMs: () => replica.clusterClock.nowMs(),
    async sync() {
      const [number, before] = [++started, localIds()];
      const valid = await listIds(failover).catch((error: RequestError) => {
        if (error.code === 'NOT_READY' && failover.isForwarding) return listIds(failover);
        throw error;
      });
      if (number > (confirmed?.number ?? 0)) confirmed = { number, valid, before };
      const after = localIds();
      // The read may list a token that the lagging replica does not have yet. Fail with NOT_READY, so that the token's
      // holder is not told that it is invalid.
      for (const id of valid) if (!before.has(id) && !after.has(id)) throw new RequestError(lagging);
    },
  };
}

async function listIds(sink: RequestSink): Promise<Set<string>> {
  const { items } = await responseTo<Answers['list-tokens']>((target) =>
    sink.submitQuery({ type: 'list-tokens' }, timeouts.tokenSyncMs, target, 0),
  );
  return new Set(items.map(idOf));
}

/** Includes the creation time, because a token's name can be reused. */
function idOf({ name, createdAt }: TokenInfo): string {
  return `${name} ${createdAt}`;
}
