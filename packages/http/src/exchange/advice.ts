/** What an error response tells the caller to do next. That depends on the request as well as on the error. */
import { type Failure, hintFor, isRetryable, retryRules } from '@holdfast/protocol';

export interface Advice {
  readonly hint: string;
  /** Whether the request may be sent again unchanged. */
  readonly retryable: boolean;
  /** The ID with which to repeat the request. */
  readonly requestId?: string;
  /** The role of the token that was refused. */
  readonly role?: string;
}

interface FailedRequest {
  /** The query parameters that its route accepts. */
  readonly parameters: readonly string[];
  /** The ID that the caller sent, in canonical form. */
  readonly requestId?: string | undefined;
}

export function adviceFor(failure: Failure, request: FailedRequest = { parameters: [] }): Advice {
  if (failure.code === 'OUTCOME_UNKNOWN') return afterUnknownOutcome(failure.requestId, request);
  const hints = [hintOf(failure, request), request.requestId === undefined ? '' : requestIdHint(failure)];
  return { hint: hints.filter((hint) => hint !== '').join('; '), retryable: isRetryable(failure) };
}

function afterUnknownOutcome(requestId: string, request: FailedRequest): Advice {
  // The writes without a request ID are the cleanup and the deletion by filter, which only remove what is left.
  if (!request.parameters.includes('requestId'))
    return { hint: 'retry the request unchanged; it deletes the sessions that match by then', retryable: true };
  const hint = `retry with requestId=${requestId} so that the write is applied only once`;
  return { hint, retryable: requestId === request.requestId, requestId };
}

/** Adapts the default hints, which are written for the command line and the native client. */
function hintOf(failure: Failure, { parameters }: FailedRequest): string {
  switch (failure.code) {
    case 'UNREACHABLE':
      return 'retry, or send the request to another node';
    case 'USER_LIMIT': {
      const setting = parameters.includes('whenFull')
        ? 'whenFull=drop-oldest'
        : '"whenFull": "drop-oldest" in userLimit';
      return `delete one of the user's sessions, or set ${setting} to delete the oldest automatically`;
    }
    case 'COMPACTED':
      return 'start a new stream without from, fromRevision and Last-Event-ID, then read the sessions again';
    default:
      return hintFor(failure);
  }
}

/** The cluster keeps a write's refusal under its request ID, and would return it even after the cause is gone. */
function requestIdHint({ code }: Failure): string {
  if (code === 'CLIENT_EXPIRED') return 'use a new requestId with a new CLIENT and TIME';
  if (code === 'VALIDATION' || code === 'TOO_LARGE') return 'use a new requestId for the corrected request';
  return retryRules[code].applied === 'no' ? 'use a new requestId for another attempt' : '';
}
