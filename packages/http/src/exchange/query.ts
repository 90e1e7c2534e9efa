/** Reads a request's query parameters, from its URL and from the header that keeps them out of access logs. */
import type { IncomingHttpHeaders } from 'node:http';
import { invalid } from '@holdfast/protocol';

/**
 * The URL must announce the header with this parameter. Otherwise a request would silently lose its filter or session
 * ID at a reverse proxy that drops the header.
 */
const IN_HEADER = 'queryInHeader';

/** @throws {RequestError} VALIDATION */
export function queryOf(inUrl: string, headers: IncomingHttpHeaders): URLSearchParams {
  const query = parse(inUrl);
  const inHeader = headers['holdfast-query']?.toString();
  if (query.has(IN_HEADER) !== (inHeader !== undefined)) {
    throw invalid(
      `the request has only one of the parameter ${IN_HEADER} and the header Holdfast-Query`,
      'send both, and let any reverse proxy pass the header on',
    );
  }
  if (inHeader === undefined) return query;
  // Node.js decodes headers as Latin-1, and joins repeated ones with a comma and a space. Either would change an ID.
  if (/[^!-~]/.test(inHeader)) throw notEncoded();
  query.delete(IN_HEADER);
  return new URLSearchParams([...query, ...parse(inHeader)]);
}

/** Refuses invalid percent-encoding, which `URLSearchParams` would silently accept. */
function parse(query: string): URLSearchParams {
  try {
    if (query.includes('%')) decodeURIComponent(query);
    return new URLSearchParams(query);
  } catch {
    throw notEncoded();
  }
}

function notEncoded(): Error {
  return invalid('the query is not percent-encoded UTF-8', 'encode names and values, as encodeURIComponent does');
}
