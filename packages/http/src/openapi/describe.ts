/** Builds the OpenAPI description of an operation. */
import type { Operation } from '../api/operation.ts';
import type { Parameters } from '../api/parameter.ts';
import type { Description } from '../exchange/route.ts';
import { meaningOf } from './meanings.ts';
import { ref, type Schema } from './schema.ts';

const bytes: Schema = { type: 'string', format: 'binary' };

/** @param parameters all of the operation's query parameters */
export function describe(operation: Operation, parameters: Parameters): Description {
  const { name, method, summary, path, body, responses } = operation;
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
        description: name === 'id' && isOfOne ? ID_IN_QUERY : meaningOf(name),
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
            Object.entries(responses).map(([type, schema]) => [type, schema === 'Bytes' ? bytes : ref(schema)]),
          ),
        ),
      },
      ...(isRead && { 304: { description: "Not modified: the session's revision matches If-None-Match" } }),
      default: { $ref: '#/components/responses/Failed' },
    },
  };
}

const ID_IN_QUERY =
  'Session id, used when the path has `-` in its place. For ids that clients or proxies normalize, such as `.` and `..`';
const idInPath = {
  name: 'id',
  in: 'path',
  required: true,
  description: 'Percent-encoded session id; encode a slash as %2F',
  schema: { type: 'string', minLength: 1 },
};
const ifMatch = {
  name: 'If-Match',
  in: 'header',
  description: 'Requires the session to exist and match one of these ETags (`*` matches any). Otherwise returns 412',
  schema: { type: 'string' },
};
const ifNoneMatch = {
  name: 'If-None-Match',
  in: 'header',
  description: 'Requires the session to match none of these ETags or, with `*`, not to exist. Otherwise returns 412',
  schema: { type: 'string' },
};

const ifChanged = {
  name: 'If-None-Match',
  in: 'header',
  description: 'ETag from an earlier response. Returns 304 without a body if the revision is unchanged',
  schema: { type: 'string' },
};
const etag = {
  description: 'Revision of the session; omitted if the session no longer exists',
  schema: { type: 'string' },
};

function contentOf(schemas: Readonly<Record<string, Schema>>): object {
  return Object.fromEntries(Object.entries(schemas).map(([type, schema]) => [type, { schema }]));
}
