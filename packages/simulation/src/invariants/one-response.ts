import type { EffectsResult, ReplyTarget } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import { requestIdOf } from '../model/ledger.ts';
import type { TriggerKind } from '../world/triggers.ts';
import { Violation } from './violation.ts';

/** Checks that a replica responds only once per request. Connections ignore a second response, so no client would notice. */
export function watchResponses(
  { requests }: Replica,
  requestIds: Set<string>,
  fire: (kind: TriggerKind) => void,
  fail: (violation: Violation) => void,
): void {
  const [submitWrite, submitQuery] = [requests.submitWrite.bind(requests), requests.submitQuery.bind(requests)];
  let hasDeferred = false;
  const once = (kind: TriggerKind, target: ReplyTarget): ReplyTarget => {
    fire(kind);
    let responses = 0;
    const count = (): ReplyTarget => {
      if (++responses > 1) fail(new Violation('one answer', 'a replica answers a request twice'));
      fire('answer');
      return target;
    };
    const { sinceMs, sender } = target;
    return {
      sinceMs,
      sender,
      reply: (...reply) => {
        hasDeferred ||= (reply[2] as Partial<EffectsResult> | undefined)?.outcome === 'retry';
        count().reply(...reply);
      },
      fail: (...failure) => count().fail(...failure),
    };
  };
  requests.submitWrite = (identity, code, body, timeoutMs, target, number) => {
    if (identity && requestIds.size === requestIds.add(requestIdOf(identity)).size) fire('retry');
    if (hasDeferred) fire('resend');
    hasDeferred = false;
    return submitWrite(identity, code, body, timeoutMs, once('write', target), number);
  };
  requests.submitQuery = (query, timeoutMs, target, number) =>
    submitQuery(query, timeoutMs, once('read', target), number);
  const submitView = requests.submitView.bind(requests);
  requests.submitView = (query, timeoutMs, target) => submitView(query, timeoutMs, once('read', target));
}
