// Tier: short
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect as connectPlainly } from 'node:net';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { Redis } from 'ioredis';
import { startRedisNode, useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { makeCertificate } from '../../transport/src/certificate.ts';
import { decodePrivateKey, generatePrivateKey } from '../../transport/src/identity.ts';

describe('the Redis protocol', () => {
  const server = useRedisNode();
  let wire: Wire;

  beforeEach(() => {
    wire = new Wire(server.port);
  });
  afterEach(() => wire.close());

  it('answers in the order of the requests, reads and writes mixed', async () => {
    const requests = 'SET a 1\r\nGET a\r\nPING\r\nINCR a\r\nGET a\r\nSET a x\r\nINCR a\r\nGET b\r\nECHO end\r\n';
    const expected =
      '+OK\r\n$1\r\n1\r\n+PONG\r\n:2\r\n$1\r\n2\r\n+OK\r\n-ERR value is not an integer or out of range\r\n$-1\r\n$3\r\nend\r\n';
    assert.equal(await wire.send(requests, 'end\r\n'), expected);
  });

  it('speaks RESP3 from HELLO 3 on', async () => {
    const hello = await wire.send('HELLO 3\r\n', '*0\r\n');
    assert.match(hello, /^%7\r\n\$6\r\nserver\r\n\$5\r\nredis\r\n/);
    assert.match(hello, /\$5\r\nproto\r\n:3\r\n/);
    assert.equal(await wire.send('GET nothing\r\n', '_\r\n'), '_\r\n');
    assert.equal(await wire.send('HSET h f v\r\nHGETALL h\r\n', 'v\r\n'), ':1\r\n%1\r\n$1\r\nf\r\n$1\r\nv\r\n');
    assert.match(await wire.send('HELLO 4\r\n', '\r\n'), /^-NOPROTO /);
  });

  it('refuses unknown commands with the wording that libraries match', async () => {
    assert.equal(
      await wire.send('PUSH list a\r\n', '\r\n'),
      "-ERR unknown command 'PUSH', with args beginning with: 'list' 'a' \r\n",
    );
    assert.match(await wire.send('GET\r\n', '\r\n'), /^-ERR wrong number of arguments for 'get' command/);
    assert.match(await wire.send('CLUSTER NODES\r\n', '\r\n'), /^-ERR This instance has cluster support disabled/);
  });

  it('refuses a value that is too long, and keeps the connection', async () => {
    const value = 'x'.repeat(9_000_000);
    const requests = `*3\r\n$3\r\nSET\r\n$4\r\nlong\r\n$${value.length}\r\n${value}\r\nPING\r\n`;
    assert.match(await wire.send(requests, '+PONG\r\n'), /^-ERR string exceeds maximum allowed size.*\r\n\+PONG\r\n$/);
  });

  it('closes a connection that sends malformed requests, and says why', async () => {
    assert.match(await wire.end('*1\r\nfoo\r\n'), /^-ERR Protocol error: expected '\$', got 'f'\r\n$/);
  });

  it('disconnects a client that keeps sending malformed input', async () => {
    const socket = connectPlainly({ port: server.port, host: server.host, allowHalfOpen: true });
    socket.on('error', () => {});
    const writing = setInterval(() => socket.write('x'.repeat(30_000)), 5);
    await new Promise((resolve) => socket.once('close', resolve));
    clearInterval(writing);
  });

  it('ends a connection that a web page was made to open', async () => {
    const page = 'POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSET stolen 1\r\n';
    await wire.send(page, 'nothing ends so');
    const other = new Wire(server.port);
    assert.equal(await other.send('EXISTS stolen\r\n', '\r\n'), ':0\r\n');
    other.close();
  });

  it('replies to a client that has half-closed its connection', async () => {
    assert.equal(await wire.end('SET half 1\r\nGET half\r\nQUIT\r\n'), '+OK\r\n$1\r\n1\r\n+OK\r\n');
  });
});

describe('access to the Redis listener', () => {
  const token = Buffer.from('a secret of the cluster');

  it('is open to local clients with --auth remote, unless a wrong password is given', async () => {
    await using server = await startRedisNode({ token, auth: 'remote' });
    const wire = new Wire(server.port);
    assert.equal(await wire.send('PING\r\n', '\r\n'), '+PONG\r\n');
    assert.match(await wire.send('AUTH wrong\r\n', '\r\n'), /^-WRONGPASS /);
    assert.equal(await wire.send(`AUTH "${token}"\r\nPING\r\n`, 'PONG\r\n'), '+OK\r\n+PONG\r\n');
    wire.close();
  });

  it('uses TLS when the operator gives a certificate', async () => {
    await using scratch = await temporaryDirectory();
    const { cert, key } = await makeCertificate(decodePrivateKey(await generatePrivateKey()));
    const [certificateFile, keyFile] = [join(scratch.path, 'cert.pem'), join(scratch.path, 'key.pem')];
    await Promise.all([writeFile(certificateFile, cert), writeFile(keyFile, key)]);
    await using server = await startRedisNode({ redis: { listen: '127.0.0.1:0', certificateFile, keyFile } });
    const client = new Redis(server.port, server.host, {
      tls: { rejectUnauthorized: false },
    });
    assert.equal(await client.set('secret', '1'), 'OK');
    client.disconnect();
  });

  it('reloads a certificate that was renewed on disk', async () => {
    await using scratch = await temporaryDirectory();
    const [certificateFile, keyFile] = [join(scratch.path, 'cert.pem'), join(scratch.path, 'key.pem')];
    const renew = async () => {
      const { cert, key } = await makeCertificate(decodePrivateKey(await generatePrivateKey()));
      await Promise.all([writeFile(certificateFile, cert), writeFile(keyFile, key)]);
      return new X509Certificate(cert).fingerprint256;
    };
    const first = await renew();
    const files = { certificateFile, keyFile, certificateCheckMs: 20 };
    await using server = await startRedisNode({ redis: { listen: '127.0.0.1:0', ...files } });
    const shown = async () => {
      const socket = connect({ host: server.host, port: server.port, rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      const { fingerprint256 } = socket.getPeerCertificate();
      socket.destroy();
      return fingerprint256;
    };
    assert.equal(await shown(), first);
    const second = await renew();
    while ((await shown()) !== second) await new Promise((resolve) => setTimeout(resolve, 10));
    // Connect like a load balancer's health check. The node must still be able to stop.
    await once(connectPlainly(server.port, server.host), 'connect');
  });

  it('is denied to remote clients without a token', async () => {
    await assert.rejects(startRedisNode({ redis: { listen: '0.0.0.0:0' } }), { code: 'VALIDATION' });
  });
});
