/** The kubelet's endpoints behind `kubectl logs`, `kubectl exec` and `kubectl cp`. */
import { createHash } from 'node:crypto';
import { createServer } from 'node:https';
import type { Duplex } from 'node:stream';
import type { Certificate } from './control-plane.ts';
import { GATEWAY } from './network.ts';
import type { Supervisor } from './supervisor.ts';

export const KUBELET_PORT = 10_250;
/** The first byte of each message of the protocol `v5.channel.k8s.io`. */
const [STDIN, STDOUT, STDERR, RESULT, END_OF_STREAM] = [0, 1, 2, 3, 255];
/** From RFC 6455. */
const WEBSOCKET_GUID = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const [BINARY, CLOSE, PING, PONG] = [2, 8, 9, 10];

type Find = (namespace: string, pod: string, container: string) => Supervisor | undefined;

export function serveStreams(certificate: Certificate, find: Find): void {
  const parse = (path = '') => {
    const { pathname, searchParams } = new URL(path, 'https://kubelet');
    const [, , namespace = '', pod = '', name = ''] = pathname.split('/');
    return { supervisor: find(namespace, pod, name), searchParams };
  };
  const server = createServer(certificate, ({ url }, response) => {
    response.end(parse(url).supervisor?.container?.output ?? '');
  });
  server.on('upgrade', ({ url, headers }, socket) => {
    socket.on('error', () => {});
    const { supervisor, searchParams } = parse(url);
    const container = supervisor?.state.running && supervisor.container;
    if (!container || !url?.startsWith('/exec/') || headers.upgrade !== 'websocket') {
      socket.end('HTTP/1.1 400 Bad Request\r\n\r\nthe stand-in serves only exec and logs, of running containers');
      return;
    }
    const accept = createHash('sha1').update(`${headers['sec-websocket-key']}${WEBSOCKET_GUID}`).digest('base64');
    const lines = ['HTTP/1.1 101 Switching Protocols', 'Upgrade: websocket', 'Connection: Upgrade'];
    lines.push(`Sec-WebSocket-Accept: ${accept}`, 'Sec-WebSocket-Protocol: v5.channel.k8s.io', '', '');
    socket.write(lines.join('\r\n'));
    const child = container.spawn(searchParams.getAll('command'));
    const send = (channel: number, data: Buffer) =>
      writeFrame(socket, BINARY, Buffer.concat([Buffer.of(channel), data]));
    child.stdin.on('error', () => {});
    if (!searchParams.has('input') && !searchParams.has('stdin')) child.stdin.end();
    child.stdout.on('data', (data) => send(STDOUT, data));
    child.stderr.on('data', (data) => send(STDERR, data));
    readMessages(socket, (message) => {
      if (message[0] === STDIN) child.stdin.write(message.subarray(1));
      if (message[0] === END_OF_STREAM) child.stdin.end();
    });
    child.on('close', (code) => {
      const causes = [{ reason: 'ExitCode', message: `${code ?? 137}` }];
      const failure = { status: 'Failure', reason: 'NonZeroExitCode', details: { causes } };
      send(RESULT, Buffer.from(JSON.stringify(code === 0 ? { status: 'Success' } : failure)));
      writeFrame(socket, CLOSE, Buffer.of(0x03, 0xe8));
      socket.end();
    });
  });
  server.listen(KUBELET_PORT, GATEWAY);
}

function writeFrame(socket: Duplex, opcode: number, payload: Buffer): void {
  const { length } = payload;
  const header = Buffer.alloc(length < 126 ? 2 : 10);
  header.set([0x80 | opcode, length < 126 ? length : 127]);
  if (length >= 126) header.writeBigUInt64BE(BigInt(length), 2);
  socket.write(Buffer.concat([header, payload]));
}

function readMessages(socket: Duplex, onMessage: (message: Buffer) => void): void {
  let buffered = Buffer.alloc(0);
  const fragments: Uint8Array[] = [];
  socket.on('data', (chunk: Buffer) => {
    buffered = Buffer.concat([buffered, chunk]);
    while (buffered.length >= 2) {
      const [first, short] = [buffered.readUInt8(0), buffered.readUInt8(1) & 0x7f];
      const maskAt = { 126: 4, 127: 10 }[short] ?? 2;
      if (buffered.length < maskAt + 4) return;
      const end =
        maskAt + 4 + (short < 126 ? short : short === 126 ? buffered.readUInt16BE(2) : buffered.readUInt32BE(6));
      if (buffered.length < end) return;
      const payload = buffered
        .subarray(maskAt + 4, end)
        .map((byte, at) => byte ^ buffered.readUInt8(maskAt + (at % 4)));
      buffered = buffered.subarray(end);
      const opcode = first & 0x0f;
      if (opcode === PING) writeFrame(socket, PONG, Buffer.from(payload));
      if (opcode > BINARY) continue;
      fragments.push(payload);
      if (first & 0x80) onMessage(Buffer.concat(fragments.splice(0)));
    }
  });
}
