import type { Socket } from 'node:net';
import { createServer } from 'node:tls';
import type { ServedCertificate } from '@holdfast/frontend';

/** The first byte of a TLS handshake. No Redis command starts with it. */
const handshakeRecord = 0x16;
const handshakeTimeoutMs = 10_000;

type Accept = (socket: Socket) => void;

/** Serves TLS and plaintext on one port: some clients have a single TLS setting for Sentinel and master, others two. */
export function withOptionalTls(certificate: ServedCertificate, accept: Accept): Accept {
  let { pem } = certificate.current;
  const tls = createServer({ ...pem, handshakeTimeout: handshakeTimeoutMs }, accept);
  tls.on('tlsClientError', (_error, socket) => socket.destroy());
  return (socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (bytes: Buffer) => {
      socket.pause().unshift(bytes);
      if (bytes[0] !== handshakeRecord) {
        accept(socket);
        socket.resume();
        return;
      }
      if (pem !== certificate.current.pem) {
        pem = certificate.current.pem;
        tls.setSecureContext(pem);
      }
      tls.emit('connection', socket);
    });
  };
}
