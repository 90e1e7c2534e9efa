/** The bootstrap loop of an empty node: polls the other nodes and applies `rules.ts` until it has a cluster. */

import type { Logger } from '@holdfast/base';
import { describe, isRetryable, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Agreement } from '@holdfast/storage';
import type { JoinReply } from '../membership/join-protocol.ts';
import { sleep } from '../rpc/timeout.ts';
import { unlessAborted } from '../start/serving.ts';
import { refuseConflicts } from './config-checks.ts';
import { nodeAt, type PollNodesPorts, type PollResult, pollNodes } from './poll-nodes.ts';
import { type Candidate, decide, type Neighbour, type Step } from './rules.ts';
import { WaitLogger, waitReason } from './waiting.ts';

/** The shortest pause while waiting for other nodes, which need time to react to changes. */
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 1_000;

export interface FindClusterOptions extends PollNodesPorts {
  /** The `--join` addresses of all nodes, including this one. */
  readonly names: readonly string[];
  /** How many empty nodes must find each other to bootstrap a cluster. */
  readonly expect: number;
  /** This node's initial bootstrap state, including any stored agreement to form a cluster. */
  readonly self: Candidate;
  /** Persists an agreement, or deletes it if null. Only then may other nodes see the change. */
  readonly saveAgreement: (agreement: Agreement | null) => Promise<void>;
  readonly propose: () => Pick<Agreement, 'clusterId' | 'shards'>;
  /** Requests to join through the members at these addresses. @throws {RequestError} */
  readonly join: (endpoints: readonly string[]) => Promise<JoinReply>;
  readonly clock: Clock;
  readonly log: Logger;
  /** Receives what this node is waiting for, before each pause. */
  readonly onWaiting?: (waiting: string) => void;
  readonly signal: AbortSignal | undefined;
}

/**
 * Waits indefinitely until this node has a cluster, and logs the reason for the wait.
 * @returns the agreement with the other initial members, or an existing member's join response
 * @throws {RequestError} NOT_READY when `signal` aborts; VALIDATION for conflicting settings or a peer that is too old;
 *   any error of `join` that is not retryable
 */
export async function findCluster(options: FindClusterOptions): Promise<Agreement | JoinReply> {
  const { names, expect, saveAgreement, propose, join, clock, log, signal } = options;
  const note = new WaitLogger(clock, log);
  let { self } = options;
  let pauseMs = PAUSE_MS_MIN;
  for (;;) {
    const polledAtMs = clock.monotonicMs();
    const found = await unlessAborted(pollNodes(names, options), signal);
    const tookMs = clock.monotonicMs() - polledAtMs;
    refuseConflicts(self, found);
    const others = neighboursIn(found);
    const step = decide({ self, others, isComplete: isComplete(found) }, expect, propose);
    if (step.kind === 'found') return step.agreement;
    if (step.kind === 'promise') {
      await saveAgreement(step.agreement);
      self = { ...self, agreement: step.agreement };
      pauseMs = PAUSE_MS_MIN;
      continue;
    }
    const joined = step.kind === 'join' ? await tryToJoin(step, found, join) : undefined;
    if (joined !== undefined && 'nodeId' in joined) return joined;
    const waiting = joined?.problem ?? waitReason(self, others, found, expect);
    options.onWaiting?.(waiting);
    const isChanged = joined === undefined ? note.report(waiting) : note.report(waiting, 0);
    // Back off after a slow poll: on a busy machine, polls must not starve the nodes that are still starting.
    pauseMs = Math.min(PAUSE_MS_MAX, Math.max(isChanged ? PAUSE_MS_MIN : 2 * pauseMs, 2 * tookMs));
    await unlessAborted(sleep(clock, pauseMs), signal);
  }
}

function neighboursIn(found: readonly PollResult[]): Neighbour[] {
  const byKey = new Map<string, Neighbour>();
  for (const { node: polled } of found) if (polled !== 'self' && 'peerId' in polled) byKey.set(polled.peerId, polled);
  return [...byKey.values()];
}

/** Whether each `--join` address led to a distinct node. Stale DNS records can make two lead to the same one. */
function isComplete(found: readonly PollResult[]): boolean {
  const nodes = new Set(found.flatMap(({ node: polled }) => nodeAt(polled) ?? []));
  return nodes.size === new Set(found.map(({ name }) => name)).size;
}

/** Returns a retryable error as a `problem` instead of throwing it, because a cause such as no quorum may pass. */
async function tryToJoin(
  { clusterId }: Extract<Step, { kind: 'join' }>,
  found: readonly PollResult[],
  join: FindClusterOptions['join'],
): Promise<JoinReply | { readonly problem: string }> {
  const isThere = ({ node: polled }: PollResult) =>
    polled !== 'self' && 'clusterId' in polled && polled.clusterId === clusterId;
  try {
    return await join(found.filter(isThere).map(({ endpoint }) => endpoint));
  } catch (error) {
    if (!(error instanceof RequestError) || !isRetryable(error.failure)) throw error;
    return { problem: `waiting to join cluster ${clusterId}: ${describe(error.failure)}` };
  }
}
