/** Certificates for servers of tests, signed by themselves. */
import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { encode, tags } from '../../transport/src/der.ts';

const ecdsaWithSha256 = encode(tags.sequence, encode(tags.objectId, Buffer.from('2a8648ce3d040302', 'hex')));
const alternativeNames = encode(tags.objectId, Buffer.from('551d11', 'hex'));
const nobody = encode(tags.sequence);
const dnsName = 0x82;

/** For `name`, valid for an hour before and after `aroundMs`. Certificate and key as PEM. */
export function ownCertificate(name: string, aroundMs = Date.now()): { readonly cert: string; readonly key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const names = encode(tags.sequence, encode(dnsName, Buffer.from(name)));
  const content = encode(
    tags.sequence,
    encode(tags.context, encode(tags.integer, Buffer.from([2]))),
    encode(tags.integer, Buffer.concat([Buffer.from([1]), randomBytes(15)])),
    ecdsaWithSha256,
    nobody,
    encode(tags.sequence, timeOf(aroundMs - 3_600_000), timeOf(aroundMs + 3_600_000)),
    nobody,
    publicKey.export({ type: 'spki', format: 'der' }),
    encode(
      tags.context + 3,
      encode(tags.sequence, encode(tags.sequence, alternativeNames, encode(tags.octetString, names))),
    ),
  );
  const signature = encode(tags.bitString, Buffer.from([0]), sign('sha256', content, privateKey));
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
