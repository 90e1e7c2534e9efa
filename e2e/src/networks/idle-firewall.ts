import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { print } from '../stress-tests/output.ts';
import type { Isolated } from './isolation.ts';
import { RedisSocket } from './redis-socket.ts';
import { run, Site } from './site.ts';

const FORGET_AFTER_S = 40;

/** A stateful firewall forgets idle connections, and then drops their packets. */
export async function proveIdleFirewall(sandbox: Isolated): Promise<void> {
  await using site = await Site.create(sandbox, { size: 1 });
  const host = site.host('n1');
  const { ip, inside } = host;
  await site.filter([host], 'ct state invalid drop');
  const settings = { nf_conntrack_tcp_timeout_established: FORGET_AFTER_S, nf_conntrack_tcp_loose: 0 };
  for (const [name, value] of Object.entries(settings)) {
    await run([...inside, 'tee', `/proc/sys/net/netfilter/${name}`], String(value));
  }
  await site.start();

  using subscriber = new RedisSocket(ip[4], 6379, site.token);
  using sentinel = new RedisSocket(ip[4], 26379, site.token);
  assert.match(await subscriber.send('SUBSCRIBE news'), /subscribe/);
  assert.equal(await sentinel.send('PING'), '+PONG');
  await sleep((FORGET_AFTER_S + 8) * 1_000);
  assert.equal(await sentinel.send('PING', 5_000), '+PONG');
  using publisher = new RedisSocket(ip[4], 6379, site.token);
  assert.equal(await publisher.send('PUBLISH news hello'), ':1');
  assert.match(await subscriber.next(), /hello/);
  assert.match(await subscriber.send('PING idle', 5_000), /idle/);
  print(`a subscriber and a Sentinel client outlived a firewall that forgets connections after ${FORGET_AFTER_S} s`);

  for (const port of [7400, 8400, 6379, 26379]) {
    const socket = connect(port, ip[4]).on('error', () => {});
    await sleep(500);
    const listed = await run([...inside, 'ss', '-Htno', 'sport', `:${port}`, 'dport', `:${socket.localPort}`]);
    socket.destroy();
    assert.match(listed, /keepalive,(2\d|30)sec/, `port ${port} must send keepalives after 30 s: ${listed}`);
  }
  print('all four listeners send keepalives after 30 s');
}
