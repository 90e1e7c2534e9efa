/** A reverse proxy that serves a node's HTTPS port under a path, and can fail as a network does. */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import type { TestCertificate } from '../../../../test-kit/src/own-certificate.ts';

const PATH = '/ops/holdfast';

export class ReverseProxy {
  /** Called before a request is forwarded. If it rejects, the proxy responds with 502. */
  beforeRequest: (incoming: IncomingMessage) => Promise<unknown> | undefined = () => undefined;
  readonly #server: Server;

  /** @param name the name in the certificate, which the node has too */
  constructor(target: string, certificate: TestCertificate, name: string) {
    const forward = async (incoming: IncomingMessage, response: ServerResponse) => {
      const { url = '', method, headers } = incoming;
      if (!url.startsWith(`${PATH}/`)) return void response.writeHead(404).end();
      await this.beforeRequest(incoming);
      const forwarded = { ...headers, 'x-forwarded-for': '192.0.2.1' };
      const options = { method, headers: forwarded, ca: certificate.cert, servername: name };
      const [reply] = await once(request(`https://${target}${url.slice(PATH.length)}`, options).end(), 'response');
      response.writeHead(reply.statusCode, reply.rawHeaders).flushHeaders();
      pipeline(reply, response, () => {});
    };
    this.#server = createServer(certificate, (incoming, response) => {
      forward(incoming, response).catch(() => response.writeHead(502).end());
    });
  }

  /** Resolves to the dashboard's URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}${PATH}/`;
  }

  disconnect(): void {
    this.#server.closeAllConnections();
  }

  close(): void {
    this.disconnect();
    this.#server.close();
  }
}
