import type { TokenSource } from '@holdfast/frontend';
import { RequestError } from '@holdfast/protocol';
import type { MemberContext } from '../member/context.ts';

/** Longer than an election, and shorter than a client waits for the handshake. */
const SYNC_TIMEOUT_MS = 2_500;

/** The token table of a member's replica. A linearizable read brings it up to date. */
export function tokenSourceOf({ replica, notReady }: MemberContext): TokenSource {
  return {
    find: (name) => replica.machine.tokens.get(name),
    nowMs: () => replica.clusterClock.nowMs(),
    sync: () =>
      new Promise((resolve, reject) => {
        const reason = notReady();
        if (reason !== undefined) throw new RequestError(reason);
        replica.requests.submitQuery(
          { type: 'list-tokens' },
          SYNC_TIMEOUT_MS,
          { reply: () => resolve(), fail: (_, failure) => reject(new RequestError(failure)) },
          0,
        );
      }),
  };
}
