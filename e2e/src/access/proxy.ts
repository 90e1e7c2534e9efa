import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { holdfast } from '../cluster-process.ts';
import { Program } from '../program.ts';
import type { SecuredCluster } from './secured-cluster.ts';

/** nginx connects over loopback and adds no forwarding header, so the node cannot tell its callers from local ones. */
export async function checkProxy(cluster: SecuredCluster): Promise<string> {
  const { directory, last: node } = cluster;
  const [http, tcpHttp, redis, native] = [await freePort(), await freePort(), await freePort(), await freePort()];
  const config = join(directory, 'nginx.conf');
  await writeFile(
    config,
    `include /etc/nginx/modules-enabled/*stream.conf;
    daemon off; master_process off; pid ${directory}/nginx.pid; events {}
    http { access_log off; server { listen 127.0.0.1:${http}; location / { proxy_pass http://127.0.0.1:${node.httpPort}; } } }
    stream {
      server { listen 127.0.0.1:${tcpHttp}; proxy_pass 127.0.0.1:${node.httpPort}; }
      server { listen 127.0.0.1:${redis}; proxy_bind 127.0.0.6; proxy_pass 127.0.0.1:${node.redisPort}; }
      server { listen 127.0.0.1:${native}; proxy_pass ${node.process.address}; }
    }`,
  );
  const token = await cluster.createToken('proxied');
  const nginx = new Program(['nginx', '-c', config, '-e', 'stderr']);
  const nodes = `127.0.0.1:${native}`;
  const [anonymous, client] = [new Client({ nodes }), new Client({ nodes, token })];
  try {
    await nginx.until(() => cluster.http(http, '/livez').catch(() => undefined), 30_000);
    await client.store('private', 'value');
    await assert.rejects(anonymous.get('private'), { code: 'NOT_AUTHORISED' });
    for (const port of [http, tcpHttp]) {
      for (const path of ['/', '/v1/cluster', '/v1/events', '/v1/sessions', '/v1/sessions/private'])
        assert.equal(await cluster.http(port, path), 401);
      assert.equal(await cluster.http(port, '/v1/sessions/private', token), 200);
      assert.equal(await cluster.http(port, '/metrics'), 200);
    }
    const wire = new Wire(redis);
    assert.match(
      await wire.send(`GET private\r\nAUTH ${token}\r\nEXISTS private\r\nQUIT\r\n`, '\0'),
      /^-NOAUTH.*\s+\+OK\s+:1/,
    );
    const joined = await holdfast([
      'start',
      '--data',
      join(directory, 'joiner'),
      '--listen',
      '127.0.0.1:0',
      '--join',
      nodes,
    ]);
    assert.equal(joined.code, 7, joined.stderr);
    return 'behind nginx (HTTP and TCP), HTTP, Redis, native clients and joins all need a token';
  } finally {
    await Promise.all([anonymous.close(), client.close(), nginx.kill()]);
  }
}
