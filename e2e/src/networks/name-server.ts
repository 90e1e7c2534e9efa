import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const [A, AAAA] = [1, 28];
const HEADER_BYTES = 12;

/** Answers A and AAAA queries for the domain `test` (RFC 1035). */
export class NameServer implements Disposable {
  /** Raw addresses of 4 or 16 bytes, by the name's first label. */
  readonly records = new Map<string, readonly Uint8Array[]>();
  /** Queries for names with these first labels get no response. */
  readonly silent = new Set<string>();
  readonly #socket = createSocket('udp6');

  async start(): Promise<this> {
    this.#socket.on('message', (query, { address, port }) => {
      const response = this.#respond(query);
      if (response !== undefined) this.#socket.send(response, port, address);
    });
    await once(this.#socket.bind(53, '::'), 'listening');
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
    if (this.silent.has(host)) return undefined;
    const type = query.readUInt16BE(at + 1);
    const addresses = domain.join('.') === 'test' ? this.records.get(host) : undefined;
    const answers = (addresses ?? [])
      .filter(({ length }) => type === (length === 4 ? A : AAAA))
      // A pointer to the queried name, the type, the class IN, a TTL of 0 and the address.
      .map((address) => Buffer.from([0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 0, 0, address.length, ...address]));
    const flags = [0x85, addresses === undefined ? 0x83 : 0x80];
    const header = Buffer.from([...query.subarray(0, 2), ...flags, 0, 1, 0, answers.length, 0, 0, 0, 0]);
    return Buffer.concat([header, query.subarray(HEADER_BYTES, at + 5), ...answers]);
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }
}
