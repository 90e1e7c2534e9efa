/** Bytes that mean nothing to the ports of a node, or that break off where they would. */
import { createConnection, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

/** A port that says nothing to a bad request for so long leaves it to its time limit. */
const RESPONSE_WITHIN_MS = 50;
const host = '127.0.0.1';

type Random = () => number;
/** Sends one, and resolves when that is over. */
type Kind = (port: number, random: Random) => Promise<void>;

/** A ClientHello of TLS begins so. */
const tlsHead = Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3]);

const noCommands: readonly Kind[] = [
  sends(noise),
  sends((random) => Buffer.concat([Buffer.from('*2\r\n$3\r\nGET\r\n'), noise(random)])),
  sends(() => tlsHead),
  http('POST /', '\r\n'),
  ...[
    '*99999999999\r\n',
    '*1\r\n$-7\r\n',
    '*1\r\n$900000000\r\n',
    '*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1000000\r\nx',
    '*1\r\n*1\r\n*1\r\n',
    'GET "a\r\n',
    'MULTI\r\nSET a\r\n',
    'EVAL "return ((" 0\r\n',
    'SENTINEL\r\n',
  ].map((text) => sends(() => Buffer.from(text))),
];

/** By the port they are for. */
export const badRequests = {
  HTTP: [
    sends(noise),
    sends((random) => Buffer.concat([Buffer.from('GET / HTTP/1.1\r\n'), noise(random)])),
    http('GET /v1/sessions/a', 'host'),
    http(`GET /${'a'.repeat(20_000)}`, '\r\n'),
    http('PUT /v1/sessions/a', 'content-length: 5\r\n\r\n{"a"}'),
    http('PUT /v1/sessions/a', 'content-length: 900000000\r\n\r\n{'),
    http('PUT /v1/sessions/a', 'transfer-encoding: chunked\r\n\r\nzz\r\n'),
    http('POST /v1/txn', 'content-length: 4\r\n\r\n[[[['),
    http('DELETE /v1/sessions?%ff', '\r\n'),
    http('GET /v1/events?from=x', '\r\n'),
  ],
  'members and clients': [
    sends(noise),
    sends((random) => Buffer.concat([tlsHead, noise(random)])),
    sends(() => tlsHead),
    sends((random) => Buffer.concat([Buffer.from('\x13/multistream/1.0.0\n'), noise(random)])),
    http('GET /', '\r\n'),
    // Dear for both sides, so few of them.
    (port, random) => (random() < 0.05 ? throughTls(port, random) : sends(noise)(port, random)),
  ],
  Redis: noCommands,
  Sentinel: noCommands,
} satisfies Record<string, readonly Kind[]>;

function http(line: string, rest: string): Kind {
  return sends(() => Buffer.from(`${line} HTTP/1.1\r\nhost: ${host}\r\n${rest}`));
}

function sends(bytesOf: (random: Random) => Buffer): Kind {
  return (port, random) => finish(createConnection({ port, host }), bytesOf(random));
}

/** Past the handshake, as a client comes: what follows is no frame. */
function throughTls(port: number, random: Random): Promise<void> {
  const ALPNProtocols = ['/holdfast/client/1'];
  return finish(connectTls({ port, host, ALPNProtocols, rejectUnauthorized: false }), noise(random));
}

/** Sends, waits a moment for what the node makes of it, and goes without a farewell. */
async function finish(socket: Socket, bytes: Buffer): Promise<void> {
  socket.on('error', () => {}).resume();
  socket.write(bytes);
  const timer = setTimeout(() => socket.destroy(), RESPONSE_WITHIN_MS);
  await new Promise((resolve) => socket.once('close', resolve));
  clearTimeout(timer);
}

function noise(random: Random): Buffer {
  return Buffer.from(Array.from({ length: 1 + Math.floor(random() * 200) }, () => Math.floor(random() * 256)));
}
