import { formatRequestId, parseRequestId } from '@holdfast/client/internal';
import { checkReason, escapeReason, failureOf, invalid, limits, RequestError } from '@holdfast/protocol';
import type { HttpBackend } from '../backend.ts';
import { adviceFor } from '../exchange/advice.ts';
import { statusFor } from '../exchange/http-response.ts';
import { Refusal } from '../exchange/refusal.ts';
import type { Route } from '../exchange/route.ts';
import { describe } from '../openapi/describe.ts';
import { runConditionally } from './conditions.ts';
import type { Call, Operation } from './operation.ts';
import { integer, type Parameter, type Parameters, readQuery, text } from './parameter.ts';

/** A placeholder for a session ID that a URL path cannot hold, such as `..`: `/v1/sessions/-?id=..`. */
const ID_IN_QUERY = '-';

const timeout: Parameter<number> = {
  schema: { ...integer.schema, minimum: 1, maximum: limits.timeoutMsMax },
  read(given, name) {
    const value = integer.read(given, name);
    if (value >= 1 && value <= limits.timeoutMsMax) return value;
    throw invalid(`${name} is out of range: ${value}`, `specify a value from 1 to ${limits.timeoutMsMax}`);
  },
};

const reasonText: Parameter<string> = {
  schema: { ...text.schema, minLength: 1, maxLength: limits.reasonBytesMax },
  read(given, name) {
    const value = text.read(given, name);
    checkReason(value);
    return escapeReason(value);
  },
};

export function routeOf(operation: Operation, backend: HttpBackend): Route {
  const { method, path, query, body, isRepeatable = false, takesReason = false } = operation;
  const isOfOne = path.includes('{id}');
  const parameters: Parameters = {
    ...(isOfOne && { id: text }),
    ...query,
    timeoutMs: timeout,
    ...(isRepeatable && { requestId: text }),
    ...(takesReason && { reason: reasonText }),
  };
  return {
    method,
    path,
    access: 'members',
    description: describe(operation, parameters),
    async handle(request) {
      const { timeoutMs, requestId, reason, ...given } = readQuery(request.query, parameters);
      const { id, ...others } = given;
      if (!backend.hasStarted()) {
        const problem = (await backend.notReady('read', false)) ?? 'this node is starting';
        throw new RequestError({ code: 'NOT_READY', problem });
      }
      const { requester } = request;
      // Authorize before the body is read. A deletion whose filter matches nothing submits no write, so without this
      // check it would skip authorization.
      const isExempt = operation.isForHelpdesk === true && requester.principal.role === 'helpdesk';
      if (method !== 'GET' && !isExempt) requester.require('write', operation.name);
      const call = {
        requester,
        id: isOfOne ? idOf(request.parts.id, id as string | undefined) : '',
        query: isOfOne ? others : given,
        body: await body?.read(request),
        options: {
          ...(timeoutMs !== undefined && { timeoutMs }),
          ...(requestId !== undefined && { requestId }),
          ...(reason !== undefined && { reason }),
        },
        request,
      };
      const sentId = typeof requestId === 'string' ? parseRequestId(requestId) : undefined;
      try {
        return await runConditionally(operation, call as Call<Parameters, unknown>);
      } catch (error) {
        const failure = failureOf(error);
        const sent = { parameters: Object.keys(parameters), requestId: sentId && formatRequestId(sentId) };
        throw new Refusal(statusFor(error), failure, adviceFor(failure, sent));
      }
    },
  };
}

function idOf(inPath = '', inQuery: string | undefined): string {
  if (inQuery === undefined) return inPath;
  if (inPath === ID_IN_QUERY) return inQuery;
  throw invalid(
    'the session id appears in both the path and the query',
    `use ${ID_IN_QUERY} in the path, or omit the id parameter`,
  );
}
