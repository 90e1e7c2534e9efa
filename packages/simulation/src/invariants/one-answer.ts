import type { ReplyTarget } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';
import { Violation } from './violation.ts';

/** A replica answers each request once. Connections ignore a second answer, so no client would notice. */
export function watchAnswers({ requests }: Replica, fail: (violation: Violation) => void): void {
  const [submitWrite, submitQuery] = [requests.submitWrite.bind(requests), requests.submitQuery.bind(requests)];
  const once = (target: ReplyTarget): ReplyTarget => {
    let answers = 0;
    const count = (): ReplyTarget => {
      if (++answers > 1) fail(new Violation('one answer', 'a replica answers a request twice'));
      return target;
    };
    const { sinceMs } = target;
    return { sinceMs, reply: (...reply) => count().reply(...reply), fail: (...failure) => count().fail(...failure) };
  };
  requests.submitWrite = (identity, code, body, timeoutMs, target, number) =>
    submitWrite(identity, code, body, timeoutMs, once(target), number);
  requests.submitQuery = (query, timeoutMs, target, number) => submitQuery(query, timeoutMs, once(target), number);
}
