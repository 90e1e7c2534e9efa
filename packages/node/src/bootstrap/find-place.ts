/** The way of a node without data into the one cluster of all that are started alike: asks around and acts by the rules. */

import type { Logger } from '@holdfast/base';
import { describe, isRetryable, RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Agreement } from '@holdfast/storage';
import type { JoinReply } from '../membership/join-protocol.ts';
import { sleep } from '../rpc/timeout.ts';
import { unlessAborted } from '../start/serving.ts';
import { type AskAroundPorts, askAround, type Found, nodeAt } from './ask-around.ts';
import { refuseMistakes } from './mistakes.ts';
import { type Candidate, decide, type Neighbour, type Step } from './rules.ts';
import { WaitingNote, whatIsMissing } from './waiting.ts';

/** Others must see a change before anything can follow from it. */
const pauseMsMin = 100;
const pauseMsMax = 1_000;

export interface FindPlaceOptions extends AskAroundPorts {
  /** Of all nodes that are started alike, this one among them. */
  readonly names: readonly string[];
  /** How many must have met before a cluster is founded. */
  readonly expect: number;
  /** This node; replaced when its agreement changes. */
  readonly self: Candidate;
  /** Makes an agreement durable, or its end; from then on others are told of it. */
  readonly promise: (agreement: Agreement | null) => Promise<void>;
  readonly propose: () => Pick<Agreement, 'clusterId' | 'shards'>;
  /** Asks members at these places for a place among them. @throws {RequestError} */
  readonly join: (places: readonly string[]) => Promise<JoinReply>;
  readonly clock: Clock;
  readonly log: Logger;
  /** Receives what this node is waiting for, after each poll. */
  readonly onWaiting?: (waiting: string) => void;
  readonly signal: AbortSignal | undefined;
}

/**
 * Waits without end until there is a cluster for this node, and tells what it waits for.
 * @returns what it has agreed to with the others who found it, or what a member gave it
 * @throws {RequestError} NOT_READY when `signal` aborts; VALIDATION for what no waiting puts right
 */
export async function findPlace(options: FindPlaceOptions): Promise<Agreement | JoinReply> {
  const { names, expect, promise, propose, join, clock, log, signal } = options;
  const note = new WaitingNote(clock, log);
  let { self } = options;
  let pauseMs = pauseMsMin;
  for (;;) {
    const askedAtMs = clock.monotonicMs();
    const found = await unlessAborted(askAround(names, options), signal);
    const tookMs = clock.monotonicMs() - askedAtMs;
    refuseMistakes(self, found);
    const others = neighboursIn(found);
    const step = decide({ self, others, isComplete: isComplete(found) }, expect, propose);
    if (step.kind === 'found') return step.agreement;
    if (step.kind === 'promise') {
      await promise(step.agreement);
      self = { ...self, agreement: step.agreement };
      pauseMs = pauseMsMin;
      continue;
    }
    const joined = step.kind === 'join' ? await tryToJoin(step, found, join) : undefined;
    if (joined !== undefined && 'nodeId' in joined) return joined;
    const waiting = joined?.problem ?? whatIsMissing(self, others, found, expect);
    options.onWaiting?.(waiting);
    const isNews = joined === undefined ? note.tell(waiting) : note.tell(waiting, 0);
    // Where all start on a busy machine, questions must not take the time that the others need to start.
    pauseMs = Math.min(pauseMsMax, Math.max(isNews ? pauseMsMin : 2 * pauseMs, 2 * tookMs));
    await unlessAborted(sleep(clock, pauseMs), signal);
  }
}

function neighboursIn(found: readonly Found[]): Neighbour[] {
  const byKey = new Map<string, Neighbour>();
  for (const { who } of found) if (who !== 'self' && 'peerId' in who) byKey.set(who.peerId, who);
  return [...byKey.values()];
}

/** Each name led to a node of its own. One that has just moved may lead to another node for a while. */
function isComplete(found: readonly Found[]): boolean {
  const nodes = new Set(found.flatMap(({ who }) => nodeAt(who) ?? []));
  return nodes.size === new Set(found.map(({ name }) => name)).size;
}

/** A cluster may have no majority yet, or not any more: that may pass. */
async function tryToJoin(
  { clusterId }: Extract<Step, { kind: 'join' }>,
  found: readonly Found[],
  join: FindPlaceOptions['join'],
): Promise<JoinReply | { readonly problem: string }> {
  const isThere = ({ who }: Found) => who !== 'self' && 'clusterId' in who && who.clusterId === clusterId;
  try {
    return await join(found.filter(isThere).map(({ place }) => place));
  } catch (error) {
    if (!(error instanceof RequestError) || !isRetryable(error.failure)) throw error;
    return { problem: `waiting to join cluster ${clusterId}: ${describe(error.failure)}` };
  }
}
