/**
 * `If-Match` and `If-None-Match`, as in RFC 9110 section 13, except that `If-Match` accepts weak tags too. The entity
 * tag of a session is its revision.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { excerpt, invalid, isRequestError, RequestError } from '@holdfast/protocol';
import type { HttpResponse } from '../exchange/http-response.ts';
import { Refusal } from '../exchange/refusal.ts';
import type { Call, Operation } from './operation.ts';
import type { Parameters } from './parameter.ts';

/** The conditions that a write can check atomically. Query parameters can set them too. */
interface Guard {
  readonly ifRevision?: number;
  readonly ifAbsent?: boolean;
}

/** The revisions that a header's ETags name. Other ETags are left out, because they match nothing. */
type Tags = '*' | readonly number[];
type AnyCall = Call<Parameters, unknown>;

const ATTEMPTS_MAX = 100;
/** A guard that always fails, because revisions begin at 1. */
const neverHolds: Guard = { ifRevision: 0 };

export function etagOf(revision: number): string {
  return `"${revision}"`;
}

/**
 * Runs an operation under the request's precondition headers. A write that does not support such a header is refused.
 * @throws {RequestError} VALIDATION; CONFLICT, with status 412 if a precondition fails; OVERLOADED if concurrent writes
 *   keep changing the session
 */
export async function runConditionally({ method, query = {}, run }: Operation, call: AnyCall): Promise<HttpResponse> {
  const { headers } = call.request;
  if (headers['if-match'] === undefined && headers['if-none-match'] === undefined) return run(call);
  if (method === 'GET') return conditionalRead(await run(call), call.id, headers);
  const match = parseTags(headers['if-match'], 'If-Match');
  const noneMatch = parseTags(headers['if-none-match'], 'If-None-Match');
  if (match !== undefined && !('ifRevision' in query)) throw unsupported('If-Match');
  if (noneMatch !== undefined && !('ifAbsent' in query)) throw unsupported('If-None-Match');
  return conditionalWrite(run, call, match, noneMatch);
}

function conditionalRead(response: HttpResponse, id: string, headers: IncomingHttpHeaders): HttpResponse {
  const { etag } = response.headers;
  if (typeof etag !== 'string') return response;
  const currentRevision = Number(etag.slice(1, -1));
  if (!matches(parseTags(headers['if-match'], 'If-Match') ?? '*', currentRevision)) {
    throw new Refusal(412, { code: 'CONFLICT', id, currentRevision });
  }
  // `If-None-Match` is not validated here, because a malformed value only causes a full response instead of a 304.
  const cached = headers['if-none-match'];
  return cached === '*' || cached?.includes(etag) ? { status: 304, headers: { etag }, body: '' } : response;
}

/** Writes by compare-and-set on one revision. After a conflict, retries if the new revision satisfies the headers. */
async function conditionalWrite(
  run: Operation['run'],
  call: AnyCall,
  match: Tags | undefined,
  noneMatch: Tags | undefined,
): Promise<HttpResponse> {
  const { ifRevision, ifAbsent, ...query } = call.query as Guard;
  const { requestId, ...readOptions } = call.options;
  const guardFor = (revision: number | null): Guard => {
    if ((match !== undefined && !matches(match, revision)) || matches(noneMatch ?? [], revision)) return neverHolds;
    if ((ifRevision ?? revision) !== revision || (ifAbsent === true && revision !== null)) return neverHolds;
    return revision === null ? { ifAbsent: true } : { ifRevision: revision };
  };
  const only = noneMatch === '*' ? null : match !== '*' && match?.length === 1 ? match[0] : undefined;
  // Send the write even if its guard cannot hold. It may be a retry, which must get its first attempt's cached result.
  let guard = guardFor(
    only === undefined ? ((await call.requester.meta(call.id, readOptions))?.revision ?? null) : only,
  );
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    try {
      return await run({ ...call, query: { ...query, ...guard } });
    } catch (error) {
      if (!isRequestError(error) || error.failure.code !== 'CONFLICT') throw error;
      guard = guardFor(error.failure.currentRevision);
      if (guard === neverHolds) throw new Refusal(412, error.failure);
      // If the caller gave a request ID, do not retry: the cluster would return the conflict cached under that ID.
      if (requestId !== undefined) throw error;
    }
  }
  throw new RequestError({ code: 'OVERLOADED', problem: 'the write was aborted after repeated conflicts' });
}

/** @param revision null: the session does not exist */
function matches(tags: Tags, revision: number | null): boolean {
  return revision !== null && (tags === '*' || tags.includes(revision));
}

/** Accepts weak and unquoted revisions: compressing proxies weaken tags, and shells remove quotes. */
function parseTags(value: string | undefined, header: string): Tags | undefined {
  if (value === undefined || value === '*') return value;
  const tags = [...value.matchAll(/[\s,]*(?:W\/)?(?:"([^"]*)"|(\d+))\s*(?:,[\s,]*|$)/gy)];
  if (tags.length === 0 || tags.map(([text]) => text).join('') !== value) {
    throw invalid(`invalid ${header} header: ${excerpt(value)}`, 'specify * or quoted ETags, such as "12", "15"');
  }
  const opaque = tags.map(([, quoted, bare]) => quoted ?? bare ?? '');
  return opaque
    .filter((tag) => /^\d+$/.test(tag))
    .map(Number)
    .filter(Number.isSafeInteger);
}

function unsupported(header: string): Error {
  return invalid(`${header} is not supported by this operation`, 'omit the header, or use a transaction: POST /v1/txn');
}
