import type { Socket } from 'node:net';
import { createServer } from 'node:tls';
import { isLoopback } from '@holdfast/base';
import { handleFailedHandshakes, type ListenerSlots, type ServedCertificate } from '@holdfast/frontend';

/** The first byte of a TLS handshake. No Redis command starts with it. */
const HANDSHAKE_RECORD = 0x16;
const HANDSHAKE_TIMEOUT_MS = 10_000;
const NEEDS_TLS = 'remote Sentinel clients need TLS, unless the node is started with --redis-plaintext';

type Accept = (socket: Socket) => void;

/**
 * Serves TLS and plaintext on one port: some clients have a single TLS setting for Sentinel and master, others two.
 * @param allowsRemotePlaintext otherwise, only clients on loopback may omit TLS
 */
export function withOptionalTls(
  certificate: ServedCertificate,
  allowsRemotePlaintext: boolean,
  slots: ListenerSlots,
  accept: Accept,
): Accept {
  let { pem } = certificate.current;
  const tls = createServer({ ...certificate.serverOptions, handshakeTimeout: HANDSHAKE_TIMEOUT_MS }, accept);
  handleFailedHandshakes(tls, slots);
  return (socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (bytes: Buffer) => {
      socket.pause().unshift(bytes);
      // Accept plaintext only if no client certificate is required, because it would bypass that check.
      if (bytes[0] !== HANDSHAKE_RECORD && !certificate.verifiesClients) {
        if (allowsRemotePlaintext || isLoopback(socket.remoteAddress ?? '')) accept(socket);
        else {
          slots.countTlsFailure(NEEDS_TLS, socket.remoteAddress);
          socket.end(`-DENIED ${NEEDS_TLS}\r\n`, () => socket.destroy());
        }
        socket.resume();
        return;
      }
      if (pem !== certificate.current.pem) {
        pem = certificate.current.pem;
        tls.setSecureContext(certificate.serverOptions);
      }
      tls.emit('connection', socket);
    });
  };
}
