/** Serves the dashboard with data that the test chooses. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { localPrincipal } from '@holdfast/frontend';
import type { Overview, SlowEntry } from '@holdfast/protocol';
import { dashboard } from '../../src/dashboard/dashboard.ts';
import { failed, type HttpResponse, json } from '../../src/exchange/http-response.ts';
import { queryOf } from '../../src/exchange/query.ts';

export interface StubSession {
  readonly id: string;
  readonly data: unknown;
  readonly metadata: { readonly user: string | null } & Readonly<Record<string, unknown>>;
}

const TOLD_EVERY_MS = 200;

/** Every text of the device is the session's ID. */
function deviceOf({ id, metadata: { createdAt, lastAccessedAt, expiresAt } }: StubSession): object {
  const texts = { id, name: id, device: id, application: id, agent: id, address: `${id}.`, addresses: [`${id}:`, id] };
  return { ...texts, kind: 'device', state: null, count: 1, db: 0, createdAt, lastAccessedAt, expiresAt };
}

export class StubServer implements AsyncDisposable {
  /** If this is an error, the node responds with it. */
  overview: Overview | Error;
  sessions: readonly StubSession[] = [];
  slowLog: readonly SlowEntry[] = [];
  endings: readonly object[] = [];
  readonly #server = createServer((request, response) => void this.#exchange(request, response));

  private constructor(overview: Overview | Error) {
    this.overview = overview;
  }

  static async open(overview: Overview | Error): Promise<StubServer> {
    const port = new StubServer(overview);
    await once(port.#server.listen(0, '127.0.0.1'), 'listening');
    return port;
  }

  get origin(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async #exchange(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, search } = new URL(request.url ?? '', this.origin);
    const query = queryOf(search.slice(1), request.headers);
    const stream = { '/v1/cluster/stream': () => this.overview, '/v1/events': () => this.#event() }[pathname];
    if (stream === undefined || this.overview instanceof Error) {
      const { status, headers, body } = await this.#respond(request.method ?? '', pathname, query);
      response.writeHead(status, headers).end(body);
      return;
    }
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    while (!response.closed && !(this.overview instanceof Error)) {
      response.write(`id: 12.1\ndata: ${JSON.stringify(stream())}\n\n`);
      await pause(TOLD_EVERY_MS);
    }
    response.end();
  }

  #respond(method: string, path: string, query: URLSearchParams): HttpResponse | Promise<HttpResponse> {
    if (path === '/') return dashboard.handle({ requester: { principal: localPrincipal('') } } as never);
    if (this.overview instanceof Error) return failed(this.overview);
    if (path === '/v1/cluster') return json(this.overview);
    if (path === '/v1/slowlog') return json({ entries: this.slowLog, total: this.slowLog.length, missing: ['n3'] });
    if (path === '/v1/devices/history')
      return json({ completeSince: new Date().toISOString(), items: this.endings, cursor: null });
    const isFiltered = ['id', 'user', 'prefix'].some((name) => query.has(name));
    const chosen = this.sessions.filter(
      ({ id, metadata }) => id === query.get('id') || metadata.user === query.get('user') || !isFiltered,
    );
    if (method === 'DELETE') {
      this.sessions = this.sessions.filter((session) => !chosen.includes(session));
      return json({ deleted: chosen.length });
    }
    if (path === '/v1/devices')
      return json({ items: chosen.map(deviceOf), complete: true, applications: [], similarUsers: [] });
    return json(query.has('id') ? chosen[0] : { items: chosen, cursor: null });
  }

  #event(): unknown {
    const text = this.sessions[0]?.id ?? null;
    return {
      ...this.sessions[0],
      type: 'update',
      time: new Date().toISOString(),
      next: '12.1',
      revision: 12,
      cause: text,
      by: text,
      reason: text,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}
