/** The port with a certificate, over real TLS. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rename, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { ownCertificate } from '../../../test-kit/src/own-certificate.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { HttpListener } from '../src/http-listener.ts';
import { startingNode } from './starting-node.ts';

const name = 'n1.shop.example';

describe('the HTTP listener with a certificate', () => {
  const directory = useTemporaryDirectory('test', async () => {
    await listener?.close();
    listener = undefined;
  });
  let listener: HttpListener | undefined;
  const warnings: string[] = [];

  beforeEach(() => {
    warnings.length = 0;
  });

  const certificateFile = () => join(directory, 'cert.pem');
  const keyFile = () => join(directory, 'key.pem');

  /** In one step: on a slow disk the port would find the file empty twice, and warn of that. */
  async function replace(file: string, text: string): Promise<void> {
    await writeFile(`${file}.new`, text);
    await rename(`${file}.new`, file);
  }

  async function write({ cert, key }: { readonly cert: string; readonly key: string }): Promise<string> {
    await replace(keyFile(), key);
    await replace(certificateFile(), cert);
    return cert;
  }

  async function open(): Promise<void> {
    const subject = {
      ...startingNode,
      authenticator: authenticatorOf(Buffer.from('the secret')),
      report: (level: string, message: string) => void (level === 'warn' && warnings.push(message)),
    };
    const files = { certificateFile: certificateFile(), keyFile: keyFile(), certificateCheckMs: 20 };
    listener = await HttpListener.open({ listen: '127.0.0.1:0', ...files }, subject);
  }

  /** As a client that trusts this certificate, and asks the port under the name in it. */
  async function send(ca: string, path = '/livez', headers: Record<string, string> = {}): Promise<number | undefined> {
    const outgoing = request(`https://${listener?.address}${path}`, {
      ca,
      servername: name,
      headers: { host: name, ...headers },
      agent: false,
    });
    outgoing.end();
    const [response] = await once(outgoing, 'response');
    assert.equal((response.socket as TLSSocket).authorized, true);
    response.resume();
    return response.statusCode;
  }

  it('serves the names in the certificate, and requires the token from callers behind a proxy', async () => {
    const ca = await write(ownCertificate(name));
    await open();
    assert.equal(await send(ca), 200);
    assert.equal(await send(ca, '/livez', { host: 'other.example' }), 403);
    const far = { 'x-forwarded-for': '10.0.0.7' };
    assert.equal(await send(ca, '/v1/openapi.json', far), 401);
    assert.equal(await send(ca, '/v1/openapi.json', { ...far, authorization: 'Bearer the secret' }), 200);
    const login = Buffer.from('anybody:the secret').toString('base64');
    assert.equal(await send(ca, '/v1/openapi.json', { ...far, authorization: `Basic ${login}` }), 200);
    assert.equal(await send(ca, '/v1/openapi.json', { authorization: 'Bearer another' }), 401);
  });

  it('reloads a renewed certificate, and keeps the old one while the new one is invalid', async () => {
    const old = await write(ownCertificate(name));
    await open();
    const { cert } = ownCertificate(name);
    await replace(certificateFile(), cert);
    while (warnings.length === 0) await new Promise((resolve) => setTimeout(resolve, 5));
    assert.match(warnings[0] ?? '', /does not match the certificate/);
    assert.equal(await send(old), 200);
    const renewed = await write(ownCertificate(name));
    for (;;) {
      const isTaken = await send(renewed).then(
        () => true,
        () => false,
      );
      if (isTaken) break;
    }
    assert.equal(warnings.length, 1);
  });

  it('closes although a connected client never starts TLS', async () => {
    await write(ownCertificate(name));
    await open();
    const silent = connect(Number(listener?.address.split(':')[1]), '127.0.0.1');
    await once(silent, 'connect');
    await Promise.all([once(silent.resume(), 'close'), listener?.close()]);
  });

  it('says what is wrong with a certificate', async () => {
    const [one, other] = [ownCertificate(name), ownCertificate(name)];
    await write({ cert: one.cert, key: other.key });
    await assert.rejects(open(), { code: 'VALIDATION', message: /key.*does not match the certificate/ });
    await write({ cert: 'nothing', key: other.key });
    await assert.rejects(open(), { code: 'VALIDATION', message: /does not contain a certificate/ });
    await write(ownCertificate(name, Date.now() - 86_400_000));
    await open();
    assert.match(warnings[0] ?? '', /expired at 20/);
  });
});
