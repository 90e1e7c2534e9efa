/** Serves `/v1/openapi.json`, from which clients can be generated. */
import { json } from '../exchange/http-response.ts';
import type { Route } from '../exchange/route.ts';
import { schemas } from './components.ts';
import { ref } from './schema.ts';

const PATH = '/v1/openapi.json';

/**
 * Returns `routes` plus a route that serves their OpenAPI document.
 * @throws if a route under `/v1/` has no description
 */
export function withDocument(routes: readonly Route[]): readonly Route[] {
  const own: Route = {
    method: 'GET',
    path: PATH,
    access: 'members',
    description: {
      operationId: 'getOpenApi',
      summary: 'Returns this OpenAPI document',
      responses: {
        200: { description: 'OpenAPI 3.1', content: { 'application/json': { schema: { type: 'object' } } } },
        default: { $ref: '#/components/responses/Failed' },
      },
    },
    handle: () => document,
  };
  const all = [...routes, own];
  const document = json(documentOf(all));
  return all;
}

function documentOf(routes: readonly Route[]): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const { method, path, description } of routes) {
    if (description === undefined && path.startsWith('/v1/')) throw new Error(`${method} ${path} has no description`);
    if (description !== undefined) paths[path] = { ...paths[path], [method.toLowerCase()]: description };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Holdfast',
      version: '1',
      description:
        'HTTP API of Holdfast, a fault-tolerant session store. Any node accepts any request, and reads are linearizable by default.',
      license: { name: 'MIT', identifier: 'MIT' },
    },
    // Relative to the node that served this document.
    servers: [{ url: '/' }],
    // The empty entry makes the token optional, since local callers may need none.
    security: [{}, { token: [] }],
    paths,
    components: {
      schemas,
      securitySchemes: { token: { type: 'http', scheme: 'bearer', description: 'A token, or the root secret' } },
      responses: {
        Failed: {
          description: 'The request failed: `code` identifies the error and `hint` suggests the next step',
          content: { 'application/json': { schema: ref('Failure') } },
        },
      },
    },
  };
}
