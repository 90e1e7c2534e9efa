import type { RequestListener } from 'node:http';

/** An application of `fetch`'s shape, for a server of Node.js: as much of it as requests without a body need. */
export function listenerOf(fetch: (request: Request) => Response | Promise<Response>): RequestListener {
  return async (request, response) => {
    const { cookie = '' } = request.headers;
    const reply = await fetch(new Request(new URL(request.url ?? '/', 'http://localhost'), { headers: { cookie } }));
    response.writeHead(reply.status, { 'set-cookie': reply.headers.getSetCookie() });
    response.end(await reply.text());
  };
}
