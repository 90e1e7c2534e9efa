/** The operator's certificate and its key, read and checked. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { formatTime } from '@holdfast/base';
import { invalid, problemOf } from '@holdfast/protocol';

/** PEM files: the certificate with its chain, and its key. */
export interface CertificateFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
}

export class Certificate {
  /** As `node:tls` takes them: the certificate with its chain. */
  readonly pem: { readonly cert: Buffer; readonly key: Buffer };
  readonly #first: X509Certificate;
  readonly #file: string;

  private constructor(cert: Buffer, key: Buffer, first: X509Certificate, file: string) {
    this.pem = { cert, key };
    this.#first = first;
    this.#file = file;
  }

  /** @throws {RequestError} VALIDATION for files that cannot be read, or do not fit each other */
  static async read({ certificateFile, keyFile }: CertificateFiles): Promise<Certificate> {
    const [cert, key] = await Promise.all([readPem(certificateFile), readPem(keyFile)]);
    const first = parse(
      () => new X509Certificate(cert),
      `${certificateFile} does not contain a certificate`,
      "specify a PEM file with this node's certificate, followed by its chain",
    );
    const privateKey = parse(
      () => createPrivateKey(key),
      `${keyFile} does not contain a readable private key`,
      "specify a PEM file with the certificate's private key, without a passphrase",
    );
    if (first.checkPrivateKey(privateKey)) return new Certificate(cert, key, first, certificateFile);
    throw invalid(
      `the key in ${keyFile} does not match the certificate in ${certificateFile}`,
      'specify a matching certificate and key',
    );
  }

  equals({ pem: { cert, key } }: Certificate): boolean {
    return this.pem.cert.equals(cert) && this.pem.key.equals(key);
  }

  isFor(name: string): boolean {
    return this.#first.checkHost(name) !== undefined;
  }

  get validity(): { readonly notBeforeMs: number; readonly notAfterMs: number } {
    return { notBeforeMs: Date.parse(this.#first.validFrom), notAfterMs: Date.parse(this.#first.validTo) };
  }

  /** Why no browser or client would take it at that time; undefined when it is valid. */
  problemAt(timeMs: number): string | undefined {
    const { notBeforeMs: fromMs, notAfterMs: toMs } = this.validity;
    if (timeMs > toMs) return `the certificate in ${this.#file} expired at ${formatTime(toMs)}`;
    if (timeMs < fromMs) return `the certificate in ${this.#file} is not valid until ${formatTime(fromMs)}`;
    return undefined;
  }
}

async function readPem(file: string): Promise<Buffer> {
  try {
    return await readFile(file);
  } catch (error) {
    throw invalid(
      `cannot read ${file}: ${problemOf(error)}`,
      'specify a PEM file that the node has permission to read',
    );
  }
}

function parse<T>(run: () => T, problem: string, hint: string): T {
  try {
    return run();
  } catch (error) {
    throw invalid(`${problem}: ${problemOf(error)}`, hint);
  }
}
