import { createSecureContext, type SecureContext } from 'node:tls';
import type { PrivateKey } from '@libp2p/interface';
import { makeCertificate } from './certificate.ts';
import { tlsSettings } from './direct-connections.ts';

/** Returns the TLS context with this host's certificate. */
export type OwnContext = () => Promise<SecureContext>;

/** Creates a host's certificate on first use and reuses it, because creating one costs more than a handshake. */
export function ownContext(identity: PrivateKey): OwnContext {
  let context: Promise<SecureContext> | undefined;
  return () => {
    context ??= makeCertificate(identity).then(
      ({ cert, key }) => createSecureContext({ ...tlsSettings, cert, key }),
      (error: unknown) => {
        context = undefined;
        throw error;
      },
    );
    return context;
  };
}
