/** Certificates for tests. */
import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { encode, tags } from '../../packages/transport/src/der.ts';

const ecdsaWithSha256 = encode(tags.sequence, encode(tags.objectId, Buffer.from('2a8648ce3d040302', 'hex')));
const alternativeNames = encode(tags.objectId, Buffer.from('551d11', 'hex'));
const nobody = encode(tags.sequence);
const dnsName = 0x82;
const commonName = encode(tags.objectId, Buffer.from('550403', 'hex'));
const isCa = encode(
  tags.sequence,
  encode(tags.objectId, Buffer.from('551d13', 'hex')),
  encode(tags.octetString, encode(tags.sequence, encode(tags.boolean, Buffer.from([0xff])))),
);
const [set, utf8String] = [0x31, 0x0c];

export interface TestCertificate {
  readonly cert: string;
  readonly key: string;
}

/** A root CA, or an intermediate one if it has a `parent`. */
export class TestCa {
  readonly cert: string;
  readonly key: string;
  readonly subject: Uint8Array;

  constructor(name: string, parent?: TestCa, aroundMs = Date.now()) {
    this.subject = subjectOf(name);
    ({ cert: this.cert, key: this.key } = certificateOf(this.subject, isCa, aroundMs, parent));
  }

  issue(name: string, aroundMs = Date.now()): TestCertificate {
    return certificateOf(subjectOf(name), hostExtension(name), aroundMs, this);
  }
}

/** Self-signed, for `name`, valid for an hour before and after `aroundMs`. Certificate and key as PEM. */
export function ownCertificate(name: string, aroundMs = Date.now()): TestCertificate {
  return certificateOf(nobody, hostExtension(name), aroundMs);
}

function subjectOf(name: string): Uint8Array {
  return encode(tags.sequence, encode(set, encode(tags.sequence, commonName, encode(utf8String, Buffer.from(name)))));
}

function hostExtension(name: string): Uint8Array {
  const list = encode(tags.sequence, encode(dnsName, Buffer.from(name)));
  return encode(tags.sequence, alternativeNames, encode(tags.octetString, list));
}

function certificateOf(subject: Uint8Array, extension: Uint8Array, aroundMs: number, issuer?: TestCa): TestCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const content = encode(
    tags.sequence,
    encode(tags.context, encode(tags.integer, Buffer.from([2]))),
    encode(tags.integer, Buffer.concat([Buffer.from([1]), randomBytes(15)])),
    ecdsaWithSha256,
    issuer?.subject ?? subject,
    encode(tags.sequence, timeOf(aroundMs - 3_600_000), timeOf(aroundMs + 3_600_000)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    encode(tags.context + 3, encode(tags.sequence, extension)),
  );
  const signature = encode(tags.bitString, Buffer.from([0]), sign('sha256', content, issuer?.key ?? privateKey));
  const lines = Buffer.from(encode(tags.sequence, content, ecdsaWithSha256, signature)).toString('base64');
  return {
    cert: `-----BEGIN CERTIFICATE-----\n${lines.replace(/.{64}(?=.)/g, '$&\n')}\n-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

function timeOf(timeMs: number): Uint8Array {
  const digits = new Date(timeMs).toISOString().replace(/\.\d+|[-:T]/g, '');
  return encode(tags.generalizedTime, Buffer.from(digits));
}
