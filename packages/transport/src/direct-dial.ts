/** Opens direct TLS connections to nodes, without loading libp2p. */
import { connect as connectSocket, isIP, type LookupFunction, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { type Address, formatAddress } from './address.ts';
import { bindingOf, type DirectConnections, tlsSettings, tuneSocket, tuning } from './direct-connections.ts';
import { abortedDialError, dialProblemOf, TransportError } from './errors.ts';
import { names } from './names.ts';
import type { Channel } from './ports.ts';
import { provenPeerId } from './signed-identity.ts';

/** Shared by all dials. It has no certificate authorities, because node certificates are self-signed. */
let context: SecureContext | undefined;

/**
 * Opens a channel on its own connection.
 * @throws {TransportError} `UNREACHABLE`, `PROTOCOL_NOT_SUPPORTED`, `WRONG_PEER`, `ABORTED`
 */
export async function dialDirectly(
  connections: DirectConnections,
  target: Address,
  protocol: string,
  signal: AbortSignal,
): Promise<Channel> {
  const address = formatAddress(target);
  const socket = connectSocket({ port: target.port, ...names.connectOptions, ...hostOptions(target.host) });
  let secured: TLSSocket | undefined;
  const giveUp = (): void => void (secured ?? socket).destroy();
  signal.addEventListener('abort', giveUp);
  try {
    if (signal.aborted) giveUp();
    await opened(socket, 'connect').catch((error: unknown) => {
      throw new TransportError({ code: 'UNREACHABLE', address, problem: dialProblemOf(error) }, { cause: error });
    });
    tuneSocket(socket);
    context ??= createSecureContext({ ...tlsSettings, ca: [] });
    secured = connectTls({
      socket,
      secureContext: context,
      // Certificates are self-signed, so skip the CA check. The peer ID inside the certificate is verified below.
      rejectUnauthorized: false,
      ...tuning,
      ALPNProtocols: [protocol],
    });
    await opened(secured, 'secureConnect').catch((error: unknown) => {
      throw refusalOf(error, address, protocol);
    });
    const actual = peerOf(secured, address);
    const { peerId: expected } = target;
    if (expected !== undefined && actual !== expected) {
      throw new TransportError({ code: 'WRONG_PEER', address, expected, actual });
    }
    return connections.adopt(secured, { selfId: bindingOf(secured), remoteId: actual });
  } catch (error) {
    giveUp();
    throw signal.aborted ? abortedDialError(address, signal, error) : error;
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}

/** Maps the wildcard host `::` to both loopback addresses, so that a local node is reachable even if IPv6 is disabled. */
function hostOptions(host: string): { readonly host: string; readonly lookup?: LookupFunction } {
  if (host !== '::') return { host };
  const loopbacks = ['::1', '127.0.0.1'].map((address) => ({ address, family: isIP(address) }));
  return { host: 'localhost', lookup: (_name, _options, callback) => process.nextTick(callback, null, loopbacks) };
}

function refusalOf(cause: unknown, address: string, protocol: string): Error {
  const code = String(Object(cause).code);
  if (!code.startsWith('ERR_SSL_'))
    return new TransportError({ code: 'UNREACHABLE', address, problem: dialProblemOf(cause) }, { cause });
  if (code.endsWith('_ALERT_NO_APPLICATION_PROTOCOL')) {
    return new TransportError({ code: 'PROTOCOL_NOT_SUPPORTED', address, protocol }, { cause });
  }
  // Nodes send only the alerts `no_application_protocol` and `internal_error`. Any other means this is not a node.
  const problem = code.endsWith('_ALERT_INTERNAL_ERROR')
    ? 'the node is not accepting more connections'
    : 'the server is not a Holdfast node';
  return new TransportError({ code: 'UNREACHABLE', address, problem }, { cause });
}

function peerOf(secured: TLSSocket, address: string): string {
  try {
    const certificate = secured.getPeerX509Certificate();
    if (certificate === undefined) throw new Error('the peer sent no certificate');
    return provenPeerId(certificate);
  } catch (error) {
    const problem = `peer authentication failed: ${dialProblemOf(error)}`;
    throw new TransportError({ code: 'UNREACHABLE', address, problem }, { cause: error });
  }
}

function opened(socket: Socket | TLSSocket, event: 'connect' | 'secureConnect'): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(new Error('the peer closed the connection'));
    socket.once(event, () => {
      socket.off('close', onClose);
      resolve();
    });
    // Never removed: an error without a listener would end the process.
    socket.on('error', reject);
    socket.on('close', onClose);
  });
}
