import { readFile } from 'node:fs/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import { invalid, problemOf } from '@holdfast/protocol';

/** Paths of PEM files. */
export interface TlsFiles {
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

/** @throws {RequestError} VALIDATION */
export async function loadTls(
  isEncrypted: boolean,
  { caFile, certFile, keyFile }: TlsFiles,
): Promise<SecureContext | undefined> {
  const files = [caFile, certFile, keyFile];
  if (files.every((file) => file === undefined)) return undefined;
  if (!isEncrypted) throw invalid('TLS options were given for a plaintext URL', 'use rediss://, or omit the options');
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw invalid('a client certificate needs both --redis-cert and --redis-key', 'pass both, or neither');
  }
  try {
    const [ca, cert, key] = await Promise.all(files.map((file) => (file === undefined ? undefined : readFile(file))));
    return createSecureContext({ ca, cert, key });
  } catch (error) {
    throw invalid(
      `cannot load the TLS files: ${problemOf(error)}`,
      '--redis-ca, --redis-cert and --redis-key take PEM files',
    );
  }
}
