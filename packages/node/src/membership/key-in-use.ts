/** The refusal of a join under the key of a connected member. */
import { type Failure, RequestError } from '@holdfast/protocol';

/** Part of the join protocol: version 0.1.0 decodes and forwards failures, and accepts no new code or field. */
const PREFIX = 'the peer.key of this node is in use by the member at ';

/** Retryable, because the connection may be a leftover of the joiner's previous process. */
export function keyInUse(address: string): RequestError {
  return new RequestError({ code: 'NOT_READY', problem: `${PREFIX}${address}` });
}

/** Undefined for any other failure. */
export function addressUsingKey(failure: Failure): string | undefined {
  const isMatch = failure.code === 'NOT_READY' && failure.problem.startsWith(PREFIX);
  return isMatch ? failure.problem.slice(PREFIX.length) : undefined;
}
