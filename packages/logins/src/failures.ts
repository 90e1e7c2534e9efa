/** How the functions of this package fail. Each interface has its own words for these failures. */
import { isRequestError } from '@holdfast/protocol';

/**
 * - `read`: a read has failed, with `cause`, so nothing was written.
 * - `no-login`: a record of the caller is gone.
 * - `just-returned`: the request has its session from before a return that has just happened.
 * - `key-exists`, `new-key-exists`: the key for a new or a renamed record is taken.
 * - `transition-closed`: the application's marker exists, so it gets no further transition record.
 * - `limit-unapplied`: the record exists, but applying its limit has failed, with `cause`.
 * - `unfinished`: `written` keys were renamed or deleted before a step failed, with `cause`.
 * - `too-many`: a list would exceed the limit that `cause` names.
 */
type Kind =
  | 'read'
  | 'no-login'
  | 'just-returned'
  | 'key-exists'
  | 'new-key-exists'
  | 'transition-closed'
  | 'limit-unapplied'
  | 'unfinished'
  | 'too-many';

export class LoginFailure extends Error {
  readonly kind: Kind;
  readonly written: number;

  constructor(kind: Kind, cause?: unknown, written = 0) {
    super(kind, { cause });
    this.kind = kind;
    this.written = written;
  }
}

export function isNoLogin(error: unknown): boolean {
  return error instanceof LoginFailure && error.kind === 'no-login';
}

export function failAsRead(error: unknown): never {
  throw new LoginFailure('read', error);
}

export function ignoreFailure(error: unknown): void {
  if (!isRequestError(error)) throw error;
}
