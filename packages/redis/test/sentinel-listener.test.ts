import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { mock } from 'node:test';
import { splitHostPort } from '@holdfast/base';
import { Redis } from 'ioredis';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ownCertificate } from '../../../test-kit/src/own-certificate.ts';
import { startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { SentinelListener } from '../src/index.ts';

describe('the Sentinel port', () => {
  let master: string | undefined;
  let sentinels: string[];
  let sentinel: SentinelListener;
  const connect = (): Wire => new Wire(splitHostPort(sentinel.address).port);
  /** The reply as words, without RESP framing. */
  const query = async (subcommand: string, name = 'mymaster'): Promise<string> => {
    const reply = await connect().send(`SENTINEL ${subcommand} ${name}\r\nPING\r\n`, '+PONG\r\n');
    return reply
      .split('\r\n')
      .filter((line) => /^[-+]?\w/.test(line) && line !== '+PONG')
      .join(' ');
  };

  beforeEach(async () => {
    master = '0.0.0.0:6379';
    sentinels = ['n2:26379', 'n3:26379'];
    sentinel = await SentinelListener.open('127.0.0.1:0', {
      authenticator: authenticatorOf(),
      resources: testService().resources,
      sentinelAddress: () => 'n1:26379',
      certificate: undefined,
      topology: () => ({ master, sentinels }),
    });
    sentinel.refresh();
  });
  afterEach(() => sentinel.close());

  it('closes the connection after refusing CLIENT REPLY, whose sender would miscount the replies', async () => {
    const reply = await connect().send('CLIENT REPLY SKIP\r\nECHO hidden\r\nPING\r\n', '+PONG\r\n');
    assert.match(reply, /^-ERR unknown command[^\n]*\n$/);
  });

  it('lists its peers, and announces a new one', async () => {
    assert.match(await query('sentinels'), /^name n2:26379 ip n2 port 26379 runid \w{40} flags sentinel .* ip n3 /);
    assert.match(await query('master'), / ip 127.0.0.1 port 6379 .* num-other-sentinels 2 /);
    const subscriber = connect();
    await subscriber.send('SUBSCRIBE +sentinel\r\n', ':1\r\n');
    sentinels = [...sentinels, '[::1]:4'];
    sentinel.refresh();
    assert.match(await subscriber.end(), /\nsentinel \[::1\]:4 ::1 4 @ mymaster 127.0.0.1 6379\r\n$/);
  });

  it('announces a new master', async () => {
    master = 'n3:6379';
    assert.equal(await query('get-master-addr-by-name'), 'n3 6379');
    const subscriber = connect();
    await subscriber.send('SUBSCRIBE +switch-master\r\n', ':1\r\n');
    master = 'n2:6379';
    sentinel.refresh();
    assert.match(await subscriber.end(), /mymaster n3 6379 n2 6379/);
  });

  it('takes all subscriptions in one command, as Lettuce sends them', async () => {
    const channels = Array.from({ length: 32 }, (_, at) => `$2\r\n${10 + at}\r\n`).join('');
    assert.match(await connect().end(`*33\r\n$9\r\nSUBSCRIBE\r\n${channels}`), /:32\r\n$/);
  });

  it('answers and announces under the name that a connection asked for', async () => {
    assert.match(await query('master', 'sessions'), /^name sessions ip /);
    const subscriber = connect();
    await subscriber.send('SENTINEL get-master-addr-by-name sessions\r\nSUBSCRIBE +switch-master\r\n', ':1\r\n');
    master = 'n2:6379';
    sentinel.refresh();
    assert.match(await subscriber.end(), /\nsessions 127.0.0.1 6379 n2 6379/);
  });

  it('tells monitoring whether there is a master and a quorum', async () => {
    const info = (): Promise<string> => connect().end('INFO\r\n');
    const state = 'master0:name=mymaster,status=ok,address=127.0.0.1:6379,slaves=0,sentinels=3';
    assert.match(await info(), new RegExp(`# Sentinel\r\nsentinel_masters:1\r\n.*${state}\r\n`, 's'));
    assert.match(await query('ckquorum'), /^\+OK 3 usable Sentinels/);
    assert.match(await query('help', ''), /CKQUORUM/);
    [master, sentinels] = [undefined, []];
    sentinel.refresh();
    assert.match(await info(), /status=odown,address=127.0.0.1:6379,slaves=0,sentinels=1/);
    assert.match(await query('ckquorum'), /^-NOQUORUM 1 usable Sentinels/);
    assert.match(await query('masters', ''), /^name mymaster .* flags s_down,o_down,master,disconnected /);
  });

  it('without a master, closes connections instead of replying nil or an empty list', async () => {
    const subscriber = connect();
    await subscriber.send('SUBSCRIBE +switch-master\r\n', ':1\r\n');
    master = undefined;
    sentinel.refresh();
    assert.equal(await subscriber.rest(), '');
    for (const subcommand of ['get-master-addr-by-name', 'master', 'sentinels']) {
      assert.equal(await connect().send(`SENTINEL ${subcommand} mymaster\r\n`, '\r\n'), '');
    }
  });
});

describe('the Sentinel port with a name', () => {
  it('lists the master under it, and refuses one that events cannot carry', async () => {
    const port = await freePort();
    const redis = { listen: '127.0.0.1:0', sentinel: `127.0.0.1:${port}` };
    await assert.rejects(startRedisNode({ redis: { ...redis, sentinelName: 'a b' } }), /not a valid master name/);
    await using _node = await startRedisNode({ redis: { ...redis, sentinelName: 'sessions' } });
    const replies = await new Wire(port).end('SENTINEL masters\r\nROLE\r\nINFO\r\n');
    assert.equal(replies.match(/\bsessions\b/g)?.length, 3);
    assert.doesNotMatch(replies, /mymaster/);
  });
});

describe('the Sentinel port with a certificate', () => {
  it('accepts plaintext from other hosts only if asked', async () => {
    await using scratch = await temporaryDirectory();
    const files = { certificateFile: join(scratch.path, 'cert'), keyFile: join(scratch.path, 'key') };
    const { cert, key } = ownCertificate('n1');
    await Promise.all([writeFile(files.certificateFile, cert), writeFile(files.keyFile, key)]);
    // Every connection seems to come from another host. `remoteAddress` itself cannot be redefined.
    const sockets = Socket.prototype as unknown as { _getpeername(): object };
    const address = mock.method(sockets, '_getpeername', () => ({ address: '192.0.2.7', port: 1 }));
    using _ = { [Symbol.dispose]: () => address.mock.restore() };
    for (const plaintext of [undefined, true]) {
      const port = await freePort();
      const redis = { listen: '127.0.0.1:0', sentinel: `127.0.0.1:${port}`, plaintext, ...files };
      await using _node = await startRedisNode({ redis });
      assert.match(await new Wire(port).end('PING\r\n'), plaintext ? /^\+PONG/ : /^-DENIED .*--redis-plaintext\r\n$/);
      const client = new Redis(port, '127.0.0.1', { tls: { ca: cert, servername: 'n1' }, retryStrategy: () => null });
      assert.equal(await client.ping().finally(() => client.disconnect()), 'PONG');
    }
  });

  it('accepts TLS and local plaintext, and follows a renewal', async () => {
    await using scratch = await temporaryDirectory();
    const files = {
      certificateFile: join(scratch.path, 'cert'),
      keyFile: join(scratch.path, 'key'),
      certificateCheckMs: 20,
    };
    const issue = async (): Promise<string> => {
      const { cert, key } = ownCertificate('n1');
      await Promise.all([writeFile(files.certificateFile, cert), writeFile(files.keyFile, key)]);
      return cert;
    };
    const port = await freePort();
    const verifies = async (ca: string): Promise<boolean> => {
      const client = new Redis(port, '127.0.0.1', { tls: { ca, servername: 'n1' }, retryStrategy: () => null });
      client.on('error', () => {});
      const reply = await client.ping().catch(() => undefined);
      client.disconnect();
      return reply === 'PONG';
    };
    const first = await issue();
    await using _node = await startRedisNode({
      redis: { listen: '127.0.0.1:0', sentinel: `127.0.0.1:${port}`, ...files },
    });
    assert.doesNotMatch(await new Wire(port).end('\u0016 is no handshake\r\nPING\r\n'), /PONG/);
    assert.ok(await verifies(first));
    assert.equal(await new Wire(port).end('PING\r\n'), '+PONG\r\n');
    const renewed = await issue();
    await until('it serves the renewed certificate', () => verifies(renewed), 20_000);
  });
});
