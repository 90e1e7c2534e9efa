/** WAIT. An acknowledged write is already on a quorum, so the leader is asked only if the client wants more replicas. */
import type { Requester } from '@holdfast/frontend';
import type { ClusterAccess } from '../access/cluster-access.ts';
import type { ClientSession } from '../connection/client-session.ts';
import { executeOnLeader } from '../execution/run-dispatcher.ts';
import { EncodedReply, type Reply, ReplyError } from '../protocol/reply.ts';
import { Call, type KeyCommand } from './call.ts';
import type { ConnectionCommand } from './definition.ts';
import { requireInteger } from './numbers-in-text.ts';

const POLL_MS_MIN = 5;
const POLL_MS_MAX = 1_000;

/** An internal command that counts the replicas whose log has reached the given index. */
export const replicasAt: KeyCommand = {
  kind: 'keys',
  name: 'replicas-at',
  access: 'read',
  arity: 2,
  keys: [1, 0, 1],
  run: ({ view }, call) => view.leader?.replicasAt(Number(call.integer(1))) ?? 0,
};

async function countReplicas(cluster: ClusterAccess, requester: Requester, index: number): Promise<number> {
  const call = new Call(requester, replicasAt, [Buffer.from(replicasAt.name), Buffer.from(String(index))], [], 0);
  const outcomes = await executeOnLeader(cluster, requester, [{ calls: [call], watched: undefined, version: 2 }]);
  const reply = outcomes[0]?.reply;
  return reply instanceof EncodedReply ? Number(Buffer.from(reply.bytes).toString('latin1', 1)) : 0;
}

async function run(session: ClientSession, args: readonly Buffer[]): Promise<Reply> {
  const wanted = requireInteger(args[1]);
  const timeoutMs = requireInteger(args[2], 'ERR timeout is not an integer or out of range');
  if (timeoutMs < 0n) throw new ReplyError('ERR timeout is negative');
  const { requester, server } = session;
  const { clock, state } = requester.service;
  const untilMs = timeoutMs === 0n ? Number.POSITIVE_INFINITY : clock.monotonicMs() + Number(timeoutMs);
  const leftMs = (): number => untilMs - clock.monotonicMs();
  let { replicas } = state.committed();
  let index: number | undefined;
  const poll = async (): Promise<number> => {
    const found = index ?? (await server.cluster.writtenIndex(requester));
    index ??= found;
    return countReplicas(server.cluster, requester, index);
  };
  for (
    let pollMs = POLL_MS_MIN;
    replicas < wanted && leftMs() > 0 && !session.isEnding;
    pollMs = Math.min(2 * pollMs, POLL_MS_MAX)
  ) {
    await new Promise<void>((resolve) => {
      clock.after(Math.min(pollMs, leftMs()), resolve);
      // A poll that fails, as without a leader, leaves the replica count unchanged.
      void poll()
        .catch(() => 0)
        .then((count) => {
          replicas = Math.max(replicas, count);
          if (replicas >= wanted) resolve();
        });
    });
  }
  return replicas;
}

export const wait: ConnectionCommand = {
  kind: 'connection',
  name: 'wait',
  access: 'read',
  arity: 3,
  isAlone: true,
  inTransaction: 'atomic',
  run,
};
