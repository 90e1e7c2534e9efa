/** Loads and validates the operator's TLS certificate and key. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { formatTime } from '@holdfast/base';
import { invalid, problemOf } from '@holdfast/protocol';

/** PEM files: the certificate with its chain, and its key. */
export interface CertificateFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
  /** If set, clients, except HTTP probes, need a certificate from a CA in this file. */
  readonly clientCaFile?: string | undefined;
}

type Chain = readonly [X509Certificate, ...X509Certificate[]];

export interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly isClientCa?: true;
}

export class Certificate {
  /** The contents of the files, as `node:tls` takes them. */
  readonly pem: { readonly cert: Buffer; readonly key: Buffer; readonly ca: string | undefined };
  readonly #chain: Chain;
  readonly #clientCas: readonly X509Certificate[];
  readonly #file: string;

  private constructor(pem: Certificate['pem'], chain: Chain, clientCas: readonly X509Certificate[], file: string) {
    this.pem = pem;
    this.#chain = chain;
    this.#clientCas = clientCas;
    this.#file = file;
  }

  /** @throws {RequestError} VALIDATION for files that cannot be read, or do not fit each other */
  static async read({ certificateFile, keyFile, clientCaFile }: CertificateFiles): Promise<Certificate> {
    const cert = await readPem(certificateFile);
    const key = await readPem(keyFile);
    const chain = certificatesIn(cert, certificateFile);
    const privateKey = parse(
      () => createPrivateKey(key),
      `${keyFile} does not contain a readable private key`,
      "specify a PEM file with the certificate's private key, without a passphrase",
    );
    if (!chain[0].checkPrivateKey(privateKey)) {
      throw invalid(
        `the key in ${keyFile} does not match the certificate in ${certificateFile}`,
        'specify a matching certificate and key',
      );
    }
    // Parsed here, because Node.js would skip a damaged CA without an error.
    const cas = clientCaFile === undefined ? undefined : certificatesIn(await readPem(clientCaFile), clientCaFile);
    const pem = { cert, key, ca: cas?.join('') };
    parse(() => createSecureContext(pem), `${certificateFile} cannot be used for TLS`, 'issue a new certificate');
    return new Certificate(pem, chain, cas ?? [], certificateFile);
  }

  equals({ pem: { cert, key, ca } }: Certificate): boolean {
    return this.pem.cert.equals(cert) && this.pem.key.equals(key) && this.pem.ca === ca;
  }

  isFor(name: string): boolean {
    return this.#chain[0].checkHost(name) !== undefined;
  }

  /** The most urgent validity period in the chain and client CAs: one that has not begun, or else the first to end. */
  validityAt(timeMs: number): Validity {
    const cas = this.#clientCas.map((ca): Validity => ({ ...validityOf(ca), isClientCa: true }));
    return mostUrgent([...this.#chain.map(validityOf), ...cas], timeMs);
  }

  /** Why clients would refuse the certificate at `timeMs`; undefined if it is valid. */
  problemAt(timeMs: number): string | undefined {
    const chain = this.#chain.map((each, at) => ({ ...validityOf(each), isLeaf: at === 0 }));
    const { notBeforeMs, notAfterMs, isLeaf } = mostUrgent(chain, timeMs);
    const subject = `${isLeaf ? 'the' : 'an intermediate'} certificate in ${this.#file}`;
    if (timeMs > notAfterMs) return `${subject} expired at ${formatTime(notAfterMs)}`;
    if (timeMs < notBeforeMs) return `${subject} is not valid until ${formatTime(notBeforeMs)}`;
    return undefined;
  }
}

function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo) };
}

function mostUrgent<T extends Validity>(all: readonly T[], timeMs: number): T {
  const earliest = all.reduce((first, each) => (each.notAfterMs < first.notAfterMs ? each : first));
  return all.find(({ notBeforeMs }) => timeMs < notBeforeMs) ?? earliest;
}

function certificatesIn(bytes: Buffer, file: string): Chain {
  const text = bytes.toString();
  const [first, ...others] = [...text.matchAll(/^\uFEFF?-----BEGIN (X509 |TRUSTED )?CERTIFICATE-----/gm)].map(
    ({ index }, at) =>
      parse(
        () => new X509Certificate(text.slice(index)),
        `certificate ${at + 1} in ${file} is truncated or damaged`,
        'copy the file again',
      ),
  );
  if (first !== undefined) return [first, ...others];
  throw invalid(
    `${file} does not contain a certificate in PEM format`,
    'specify a PEM file; to convert DER, run: openssl x509 -inform der -in FILE',
  );
}

async function readPem(file: string): Promise<Buffer> {
  try {
    return await readFile(file);
  } catch (error) {
    throw invalid(
      `cannot read ${file}: ${problemOf(error)}`,
      'specify a PEM file that the process has permission to read',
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
