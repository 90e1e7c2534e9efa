import type { ReplyTarget } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import type { TriggerKind } from '../world/triggers.ts';
import { Violation } from './violation.ts';

/** Checks that a replica responds only once per request. Connections ignore a second response, so no client would notice. */
export function watchResponses(
  { requests }: Replica,
  fire: (kind: TriggerKind) => void,
  fail: (violation: Violation) => void,
): void {
  const [submitWrite, submitQuery] = [requests.submitWrite.bind(requests), requests.submitQuery.bind(requests)];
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
      reply: (...reply) => count().reply(...reply),
      fail: (...failure) => count().fail(...failure),
    };
  };
  requests.submitWrite = (identity, code, body, timeoutMs, target, number) =>
    submitWrite(identity, code, body, timeoutMs, once('write', target), number);
  requests.submitQuery = (query, timeoutMs, target, number) =>
    submitQuery(query, timeoutMs, once('read', target), number);
  const submitView = requests.submitView.bind(requests);
  requests.submitView = (query, timeoutMs, target) => submitView(query, timeoutMs, once('read', target));
}
