/** Explains why a node's bootstrap is waiting. */

import type { Logger } from '@holdfast/base';
import type { Clock } from '@holdfast/replica';
import { nodeAt, type PollResult } from './poll-nodes.ts';
import { type Candidate, isSame, type Neighbour } from './rules.ts';

/** Shorter waits are not logged: they are normal while all nodes start at about the same time. */
const QUIET_MS = 2_000;

/** Logs the reason for waiting, once per change. */
export class WaitLogger {
  readonly #clock: Clock;
  readonly #log: Logger;
  #text = '';
  #sinceMs = 0;
  #logged = '';

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * @param quietMs how long the reason must persist before it is logged; 0 logs it at once
   * @returns whether the reason differs from the previous call's
   */
  report(text: string, quietMs = QUIET_MS): boolean {
    const nowMs = this.#clock.monotonicMs();
    const isChanged = text !== this.#text;
    if (isChanged) this.#sinceMs = nowMs;
    this.#text = text;
    if (text !== this.#logged && nowMs - this.#sinceMs >= quietMs) {
      this.#logged = text;
      this.#log('warn', text);
    }
    return isChanged;
  }
}

export function waitReason(
  { agreement, ...self }: Candidate,
  others: readonly Neighbour[],
  found: readonly PollResult[],
  expect: number,
): string {
  const silent = found.flatMap(({ endpoint, node: polled }) =>
    polled !== 'self' && 'problem' in polled ? [`${endpoint} (${polled.problem})`] : [],
  );
  const notReached = silent.length === 0 ? '' : `; unreachable: ${silent.join(', ')}`;
  const advice = notReached.includes('uses a different token')
    ? '; copy the same token file to all nodes, which reload it without a restart'
    : '';
  const problems = `${notReached}${advice}${namesakes(found)}`;
  if (agreement !== null) {
    const partners = agreement.founders.filter((initialMember) => !isSame(initialMember, self));
    const missing = partners.filter(({ peerId }) => !others.some((other) => other.peerId === peerId));
    const whom = (missing.length > 0 ? missing : partners)
      .map(({ name, address }) => `${name} (${address})`)
      .join(', ');
    return `waiting for ${whom} to complete the cluster bootstrap${problems}`;
  }
  const met = others.length + 1;
  if (met >= expect) return `discovered ${met} nodes; waiting for them to agree on a cluster of ${expect}${problems}`;
  return `waiting for ${expect} empty nodes to bootstrap a cluster; discovered ${met}, including this one${problems}`;
}

/** Describes `--join` names that resolve to the same node. One of them may be meant for a node that is missing. */
function namesakes(found: readonly PollResult[]): string {
  const names = new Map<string, string>();
  let text = '';
  for (const { name, node: polled } of found) {
    const node = nodeAt(polled);
    if (node === undefined) continue;
    const first = names.get(node) ?? name;
    names.set(node, first);
    if (first !== name) text += `; ${first} and ${name} resolve to the same node`;
  }
  return text;
}
