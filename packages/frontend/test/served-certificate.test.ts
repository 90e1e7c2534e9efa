// Tier: short
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, createServer } from 'node:tls';
import { TestCa } from '../../../test-kit/src/own-certificate.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { ServedCertificate } from '../src/index.ts';

describe('a served certificate', () => {
  const directory = useTemporaryDirectory('test');
  const root = new TestCa('root');
  const expired = new TestCa('expired', root, 1_700_000_000_000);
  const write = (name: string, content: string | Buffer) => writeFileSync(join(directory, name), content);

  function issueBy(ca: TestCa): string {
    const { cert, key } = ca.issue('localhost');
    write('key.pem', key);
    write('cert.pem', cert + ca.cert);
    write('ca.pem', root.cert);
    return cert + ca.cert;
  }

  async function serve() {
    const files = {
      certificateFile: join(directory, 'cert.pem'),
      keyFile: join(directory, 'key.pem'),
      clientCaFile: join(directory, 'ca.pem'),
    };
    const served = (await ServedCertificate.read(files, 'redis', () => {})) ?? assert.fail();
    const server = createServer(served.serverOptions);
    served.renewOn(server, 5);
    return Object.assign(served, { server, [Symbol.dispose]: () => void server.close() });
  }

  it('expires with its intermediate, and can still be renewed then', async () => {
    issueBy(expired);
    using served = await serve();
    assert.equal(served.validity.notAfterMs, 1_700_003_600_000);
    const renewed = issueBy(expired);
    while (String(served.current.pem.cert) !== renewed) await sleep(5);
  });

  it('is not replaced by a chain with an expired intermediate', async () => {
    const old = issueBy(new TestCa('valid', root));
    using served = await serve();
    issueBy(expired);
    while (!/intermediate certificate in .*cert.pem expired at 2023/.test(served.reloadProblem ?? '')) await sleep(5);
    assert.equal(String(served.current.pem.cert), old);
  });

  it('reloads the CAs of clients, and keeps them while their file is empty', async () => {
    issueBy(root);
    using served = await serve();
    write('ca.pem', '');
    while (!served.reloadProblem?.includes('ca.pem')) await sleep(5);
    assert.equal(served.current.pem.ca, root.cert);
    const both = root.cert + new TestCa('next').cert;
    write('ca.pem', both);
    while (served.current.pem.ca !== both) await sleep(5);
    assert.equal(served.reloadProblem, undefined);
  });

  it('reports an expired CA of clients, and still loads the others in its file', async () => {
    issueBy(root);
    using served = await serve();
    const both = new TestCa('next').cert + expired.cert;
    write('ca.pem', both);
    while (served.current.pem.ca !== both) await sleep(5);
    assert.deepEqual([served.validity.notAfterMs, served.validity.isClientCa], [1_700_003_600_000, true]);
  });

  it('names a file that is truncated or not PEM', async () => {
    for (const name of ['cert.pem', 'ca.pem']) {
      const chain = issueBy(root);
      write(name, chain.slice(0, -100));
      await assert.rejects(serve(), { code: 'VALIDATION', message: new RegExp(`2 in .*${name} is truncated`) });
      write(name, new X509Certificate(chain).raw);
      await assert.rejects(serve(), { code: 'VALIDATION', message: new RegExp(`${name} does not .* PEM format`) });
    }
  });

  it('trusts no CA that is commented out, and warns of one that it cannot read', async () => {
    issueBy(root);
    for (const [other, warning] of [
      [expired.cert.replace(/^/gm, '# '), /^$/],
      [`#${expired.cert}`, /lacks its line -----BEGIN/],
      [expired.cert.slice(1), /lacks its line -----BEGIN/],
      [` ${expired.cert.slice(0, 100)}`, /certificate 2 .* is truncated/],
    ] as const) {
      write('ca.pem', root.cert + other);
      using served = await serve();
      assert.equal(served.current.pem.ca, root.cert);
      assert.match(served.current.warnings.join(), warning);
    }
  });

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`verifies a client that tries to resume a session of ${maxVersion}, also after a renewal`, async () => {
      issueBy(root);
      using served = await serve();
      const { server } = served;
      // The reply awaits a request, so that it follows the session tickets.
      server.on('secureConnection', (socket) => socket.once('data', () => socket.end('served')));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, rejectUnauthorized: false };
      let session: Buffer | undefined;
      const isServed = (issuedMs: number) =>
        new Promise<boolean>((resolve) => {
          connect({ ...target, ...root.issue('shop', issuedMs), maxVersion, session })
            .on('session', (ticket) => {
              session = ticket;
            })
            .on('data', () => resolve(true))
            .on('error', () => {})
            .on('close', () => resolve(false))
            .write('request');
        });
      assert.deepEqual([await isServed(Date.now()), await isServed(1_700_000_000_000)], [true, false]);
      const renewed = issueBy(root);
      while (String(served.current.pem.cert) !== renewed) await sleep(5);
      assert.deepEqual([await isServed(Date.now()), await isServed(1_700_000_000_000)], [true, false]);
    });
  }

  it('refuses a CA for clients without TLS', async () => {
    await assert.rejects(
      ServedCertificate.read({ clientCaFile: 'ca.pem' }, 'http', () => {}),
      /--http-client-ca needs/,
    );
  });
});
