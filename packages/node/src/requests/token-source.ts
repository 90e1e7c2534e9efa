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

/** The replica's token table, confirmed by a linearizable read. A peer serves that read while the replica lags. */
export function tokenSourceOf({ replica }: MemberContext, failover: Failover): TokenSource {
  /** Token IDs from the latest `sync`: `valid` is what its read returned, `before` what the replica held at its start. */
  let confirmed: { readonly number: number; readonly valid: Set<string>; readonly before: Set<string> } | undefined;
  let started = 0;
  const localIds = (): Set<string> => new Set(replica.machine.tokens.list().map(idOf));
  return {
    find(name) {
      const token = replica.machine.tokens.get(name);
      if (token === undefined || confirmed === undefined || confirmed.valid.has(idOf(token))) return token;
      // The last `sync` did not list this token, so it is new or revoked. Hide it until a `sync` lists it. A monitor
      // token that arrived after the last `sync` began is accepted, because monitoring must work even if syncs fail.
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
      // Fail with NOT_READY if the replica lacks a valid token, which would otherwise be refused as invalid.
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
