/** An operation of the API as OpenAPI tells it. */
import type { Operation } from '../api/operation.ts';
import type { Parameters } from '../api/parameter.ts';
import type { Description } from '../exchange/route.ts';
import { meaningOf } from './meanings.ts';
import { ref, type Schema } from './schema.ts';

const bytes: Schema = { type: 'string', format: 'binary' };

/** @param parameters all that its query takes */
export function describe(operation: Operation, parameters: Parameters): Description {
  const { name, method, summary, path, body, answers } = operation;
  const isOfOne = path.includes('{id}');
  const isRead = isOfOne && method === 'GET';
  return {
    operationId: name,
    summary,
    parameters: [
      ...(isOfOne ? [idInPath] : []),
      ...('ifRevision' in parameters ? [ifMatch] : []),
      ...('ifAbsent' in parameters ? [ifNoneMatch] : []),
      ...(isRead ? [ifChanged] : []),
      ...Object.entries(parameters).map(([name, { schema }]) => ({
        name,
        in: 'query',
        description: name === 'id' && isOfOne ? idInQuery : meaningOf(name),
        schema,
      })),
    ],
    ...(body !== undefined && { requestBody: { required: !body.isOptional, content: contentOf(body.schemas) } }),
    responses: {
      200: {
        description: 'Done',
        ...(isOfOne && { headers: { ETag: etag } }),
        content: contentOf(
          Object.fromEntries(
            Object.entries(answers).map(([type, schema]) => [type, schema === 'Bytes' ? bytes : ref(schema)]),
          ),
        ),
      },
      ...(isRead && { 304: { description: 'The session has the revision in If-None-Match' } }),
      default: { $ref: '#/components/responses/Failed' },
    },
  };
}

const idInQuery = 'The id, where the path has `-`: for `.`, `..` and others that URLs or proxies change';
const idInPath = {
  name: 'id',
  in: 'path',
  required: true,
  description: 'Id of the session, percent-encoded; a slash as %2F',
  schema: { type: 'string', minLength: 1 },
};
const ifMatch = {
  name: 'If-Match',
  in: 'header',
  description: 'ETags, or `*` for any: only if the session exists at one of these revisions; else 412',
  schema: { type: 'string' },
};
const ifNoneMatch = {
  name: 'If-None-Match',
  in: 'header',
  description: '`*`: only if there is no such session. ETags: only if it is at none of these revisions. Else 412',
  schema: { type: 'string' },
};

const ifChanged = {
  name: 'If-None-Match',
  in: 'header',
  description: 'The ETag of an earlier answer: nothing is told, with 304, while the session is at this revision',
  schema: { type: 'string' },
};
const etag = { description: 'The revision of the session, unless it is gone', schema: { type: 'string' } };

function contentOf(schemas: Readonly<Record<string, Schema>>): object {
  return Object.fromEntries(Object.entries(schemas).map(([type, schema]) => [type, { schema }]));
}
