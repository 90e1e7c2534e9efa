/**
 * A response starts with its status. Decoding `['refused', failure, keyInUseAt]` throws the failure, or a
 * `KeyInUseError` if `keyInUseAt` holds an address.
 */
import { decodeFailure, encodeFailure, failureOf, RequestError } from '@holdfast/protocol';
import { added, bytes, mapped, members, message, type Part, shortText, variants } from './schema.ts';

/**
 * A joining node has the same private key as a connected member. The join may be retried, because that connection may
 * be left over from the joining node's previous run.
 */
export class KeyInUseError extends RequestError {
  /** The address of the connected member. */
  readonly address: string;

  constructor(address: string) {
    super({ code: 'NOT_READY', problem: `the peer.key of this node is in use by the member at ${address}` });
    this.address = address;
  }
}

function refused<T>(): Part<T> {
  return mapped(
    members({ failure: mapped(bytes, encodeFailure, decodeFailure), keyInUseAt: added(shortText) }),
    (error: T) => {
      const keyInUseAt = error instanceof KeyInUseError ? error.address : undefined;
      return { failure: failureOf(error), keyInUseAt };
    },
    ({ failure, keyInUseAt }) => {
      throw keyInUseAt === undefined ? new RequestError(failure) : new KeyInUseError(keyInUseAt);
    },
  );
}

export const refusal = message<unknown>(
  'the refusal',
  1_048_576,
  variants({ refused: refused() }, () => 'refused'),
);

/** A response with one of several statuses, or a refusal. */
export function oneOf<T>(cases: Record<string, Part<T>>, statusOf: (value: T) => string): Part<T> {
  return variants<T, string>({ ...cases, refused: refused() }, statusOf);
}

/** A response with the status `ok`, or a refusal. */
export function ok<T>(part: Part<T>): Part<T> {
  return oneOf({ ok: part }, () => 'ok');
}
