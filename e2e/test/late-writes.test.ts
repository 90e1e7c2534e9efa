import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { freePort } from '../../test-kit/src/free-port.ts';
import { ClusterProcess } from '../src/cluster-process.ts';

describe('the writes of a connection that closes', () => {
  let cluster: ClusterProcess;
  let client: Client;
  let [redis, http] = [0, 0];

  before(async () => {
    [redis, http] = [await freePort(), await freePort()];
    cluster = await ClusterProcess.start(1, ['--redis', `127.0.0.1:${redis}`, '--http', `127.0.0.1:${http}`]);
    client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  });

  after(async () => {
    await client.close();
    await cluster[Symbol.asyncDispose]();
  });

  const open = (port: number): Socket => connect(port, '127.0.0.1').on('error', () => {});
  const put = (id: string): string =>
    `PUT /v1/sessions/${id} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n1`;
  const sets = (prefix: string, count: number, value = 'v'): string =>
    Array.from({ length: count }, (_, i) => `SET ${prefix}${i} ${value}\r\n`).join('');

  it('are executed to the end of a bulk load', async () => {
    // On a busy host, the start counts as a pause. A write is answered once the node has caught up.
    const first = open(redis);
    first.write('SET first v\r\n');
    await once(first, 'data');
    first.destroy();
    const replies = await text(open(redis).end(sets('bulk:', 15_000, 'v'.repeat(100))));
    assert.deepEqual([replies.length, await client.count({ prefix: 'bulk:' })], [5 * 15_000, 15_000]);
  });

  it('are dropped after a freeze, while those of open connections are executed', async () => {
    const [accepted, backlogged, patient] = [open(redis), open(redis), open(redis)];
    for (const socket of [accepted, backlogged, patient]) {
      socket.write('PING\r\n');
      await once(socket, 'data');
    }
    cluster.nodes[0]?.freeze();
    await sleep(200);
    accepted.end('MULTI\r\nHSET late:accepted user ann\r\nEXEC\r\n');
    // Its close is further behind than a node normally reads ahead.
    backlogged.end(sets('late:backlogged:', 3_000, 'v'.repeat(1_000)));
    const waiting = Array.from({ length: 100 }, (_, i) => [
      open(redis).end(`SET late:redis:${i} v\r\n`),
      open(http).end(put(`late:http:${i}`)),
    ]);
    const patientHttp = open(http);
    patient.write('SET patient:redis v\r\n');
    patientHttp.write(put('patient:http'));
    const closed = [accepted, backlogged, ...waiting.flat()].map((socket) => text(socket).catch(() => ''));
    await Promise.all(waiting.flat().map((socket) => once(socket, 'finish')));
    await sleep(2_500);
    cluster.nodes[0]?.thaw();
    await Promise.all([...closed, once(patient, 'data'), once(patientHttp, 'data')]);
    for (const socket of [patient, patientHttp]) socket.destroy();
    assert.deepEqual([await client.count({ prefix: 'late:' }), await client.count({ prefix: 'patient:' })], [0, 2]);
  });
});
