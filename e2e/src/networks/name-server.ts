import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { sleep } from '../../../test-kit/src/waiting.ts';

const [A, AAAA] = [1, 28];
const HEADER_BYTES = 12;
const errorCodes = { SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 } as const;

/** Raw addresses of 4 or 16 bytes, an error, or no response at all. */
export type Response = readonly Uint8Array[] | keyof typeof errorCodes | 'silent';
type Override = (name: string) => Response | undefined;

/** Answers A and AAAA queries for the domain `test` (RFC 1035). */
export class NameServer implements Disposable {
  /** Raw addresses of 4 or 16 bytes, by the name's first label. */
  readonly records = new Map<string, readonly Uint8Array[]>();
  /** Queries for names with these first labels get no response. */
  readonly silent = new Set<string>();
  readonly #socket = createSocket({ type: 'udp6', reuseAddr: true });
  readonly #override: Override | undefined;
  readonly #delayMs: number;
  #isClosed = false;

  /** @param override takes a full name, and has precedence over `records` */
  constructor(override?: Override, delayMs = 0) {
    this.#override = override;
    this.#delayMs = delayMs;
  }

  /** @param ipv4 by default, the server listens on every address that no other server has */
  async start(ipv4?: string): Promise<this> {
    this.#socket.on('message', async (query, { address, port }) => {
      const response = this.#respond(query);
      await sleep(this.#delayMs);
      if (response !== undefined && !this.#isClosed) this.#socket.send(response, port, address);
    });
    await once(this.#socket.bind(53, ipv4 === undefined ? '::' : `::ffff:${ipv4}`), 'listening');
    return this;
  }

  #respond(query: Buffer): Buffer | undefined {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (let length = query.readUInt8(at); length > 0; length = query.readUInt8(at)) {
      labels.push(query.toString('latin1', at + 1, at + 1 + length).toLowerCase());
      at += 1 + length;
    }
    const [host = '', ...domain] = labels;
    const type = query.readUInt16BE(at + 1);
    const addresses = domain.join('.') === 'test' ? this.records.get(host) : undefined;
    const response = this.#override?.(labels.join('.')) ?? addresses ?? 'NXDOMAIN';
    if (response === 'silent' || this.silent.has(host)) return undefined;
    const replies = (typeof response === 'string' ? [] : response)
      .filter(({ length }) => type === (length === 4 ? A : AAAA))
      // A pointer to the queried name, the type, the class IN, a TTL of 0 and the address.
      .map((address) => Buffer.from([0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 0, 0, address.length, ...address]));
    const flags = [0x85, 0x80 | (typeof response === 'string' ? errorCodes[response] : 0)];
    const header = Buffer.from([...query.subarray(0, 2), ...flags, 0, 1, 0, replies.length, 0, 0, 0, 0]);
    return Buffer.concat([header, query.subarray(HEADER_BYTES, at + 5), ...replies]);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#socket.close();
  }
}
