import { readdirSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { listenAt } from '../../../packages/frontend/src/index.ts';

/**
 * A gateway in front of `rclone serve s3` that adds what a production bucket enforces: the region `eu-west-1`, credentials
 * that reach only `my-bucket/holdfast/*`, and object lock, under which uploads need a checksum and no version can be deleted.
 */
export class StrictBucket implements Disposable {
  /** The requests that were refused, each with its reason. */
  readonly refused: string[] = [];
  /** Also denies the requests whose `METHOD PATH` matches. */
  denied: RegExp | undefined;
  readonly #server = createServer((incoming, response) => this.#serve(incoming, response));
  readonly #upstream: string;
  readonly #directory: string;

  /** @param directory where the server at `upstream` keeps the bucket */
  constructor(upstream: string, directory: string) {
    this.#upstream = upstream;
    this.#directory = directory;
  }

  listen(): Promise<string> {
    return listenAt(this.#server, '127.0.0.1:0');
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  #serve(incoming: IncomingMessage, response: ServerResponse): void {
    const { method, headers } = incoming;
    const url = new URL(`http://${this.#upstream}${incoming.url}`);
    const [status, code] = this.#refusal(incoming, url) ?? [];
    if (status !== undefined) {
      this.refused.push(`${code}: ${method} ${incoming.url}`);
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    } else if (url.searchParams.has('versioning')) {
      response.end('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>');
    } else if (url.searchParams.has('versions')) {
      response.end(this.#versions(url.searchParams.get('prefix') ?? ''));
    } else {
      const forwarded = request(url, { method, headers, agent: false }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
      );
      incoming.pipe(forwarded.on('error', () => response.destroy()));
    }
  }

  #refusal({ method, headers }: IncomingMessage, { pathname, searchParams }: URL): [number, string] | undefined {
    if (!headers.authorization?.includes('/eu-west-1/s3/')) return [400, 'AuthorizationHeaderMalformed'];
    if (searchParams.has('versioning')) return undefined;
    const path = searchParams.has('prefix') ? `${pathname.replace(/\/$/, '')}/${searchParams.get('prefix')}` : pathname;
    if (!path.startsWith('/my-bucket/holdfast/') || this.denied?.test(`${method} ${path}`))
      return [403, 'AccessDenied'];
    if (method === 'DELETE' && searchParams.has('versionId')) return [403, 'ObjectLocked'];
    return method === 'PUT' && headers['content-md5'] === undefined ? [400, 'InvalidRequest'] : undefined;
  }

  #versions(prefix: string): string {
    const fields =
      '<VersionId>1</VersionId><IsLatest>true</IsLatest><Size>1</Size><LastModified>2020-01-01T00:00:00Z</LastModified>';
    const versions = readdirSync(this.#directory, { recursive: true, encoding: 'utf8' })
      .filter((key) => key.startsWith(prefix) && key.includes('.'))
      .map((key) => `<Version><Key>${key}</Key>${fields}</Version>`);
    return `<ListVersionsResult><IsTruncated>false</IsTruncated>${versions.join('')}</ListVersionsResult>`;
  }
}
