import assert from 'node:assert/strict';
import { limits } from '@holdfast/protocol';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { sequenceOf, transcriptOf } from './reply-sequences.ts';
import { until, useCluster } from './test-cluster.ts';

const seeds = process.env.HOLDFAST_SEEDS?.split(',').map(Number) ?? [1, 2, 3, 4, 5, 6, 7, 8];
const logout = ['CLIENT REPLY OFF', 'DEL sess:1', 'CLIENT REPLY ON'];

describe('CLIENT REPLY', () => {
  const cluster = useCluster(1);

  for (const route of ['on a node', 'through a proxy']) {
    describe(route, () => {
      let port: number;
      const linesOf = async (...lines: string[]): Promise<string[]> =>
        (await transcriptOf(port, [...lines, 'QUIT'])).split('\r\n').slice(0, -1);

      beforeEach(async () => {
        port = route === 'on a node' ? (cluster.servers[0]?.port ?? 0) : (await cluster.addProxy()).port;
      });

      it('gives the next caller of a shared connection its own session', async () => {
        const replies = await linesOf('MSET sess:1 ann sess:2 bob', ...logout, 'GET sess:2', 'GET sess:1');
        assert.deepEqual(replies, ['+OK', '+OK', '$3', 'bob', '$-1', '+OK']);
      });

      it('sends the same bytes as redis-server for random sequences', async function () {
        if (!isRedisInstalled) skip(this, 'requires redis-server');
        await using reference = await startRedisServer();
        const sequences = seeds.map((seed) => sequenceOf(seed, seed % 2 === 0 ? 2 : 3));
        sequences.push(['CLIENT REPLY OFF', 'MULTI', 'SUBSCRIBE a', 'EXEC', 'RESET', 'QUIT']);
        for (const lines of sequences) {
          const [ours, theirs] = await Promise.all([transcriptOf(port, lines), transcriptOf(reference.port, lines)]);
          assert.deepEqual(ours.split('\r\n'), theirs.split('\r\n'), lines.join('; '));
        }
      });

      it('still sends messages and invalidations, and ends a blocking command in silence', async () => {
        const wire = new Wire(port);
        const redis = cluster.direct();
        const setup = 'CLIENT REPLY OFF\r\nHELLO 3\r\nCLIENT TRACKING ON\r\nGET cached\r\nSUBSCRIBE news\r\n';
        assert.match(await wire.send(`${setup}BLPOP jobs 0\r\n`, ':1\r\n'), /^>3\r\n\$9\r\nsubscribe/);
        await redis.publish('news', 'hello');
        assert.match(await wire.send('', 'hello\r\n'), /^>3\r\n\$7\r\nmessage/);
        await redis.set('cached', 'new');
        assert.match(await wire.send('', 'cached\r\n'), /^>2\r\n\$10\r\ninvalidate/);
        await redis.rpush('jobs', 'one');
        const replies = await wire.send('CLIENT REPLY ON\r\nLLEN jobs\r\n', ':0\r\n');
        // LLEN tracks the list, so the pop can still invalidate it.
        assert.equal(replies.replaceAll('>2\r\n$10\r\ninvalidate\r\n*1\r\n$4\r\njobs\r\n', ''), '+OK\r\n:0\r\n');
      });

      it('executes the writes of a client that sends them without replies, and closes', async () => {
        const writes = Array.from({ length: 3_000 }, () => `INCR sent:${port}`);
        assert.equal(await transcriptOf(port, ['CLIENT REPLY OFF', ...writes], true), '');
        assert.equal(await cluster.direct().get(`sent:${port}`), '3000');
      });

      it('closes the connection after refusing a request to which the client expects no reply', async () => {
        for (const [error, ...lines] of [
          ['-ERR Command not allowed inside a transaction', 'MULTI', 'CLIENT REPLY SKIP', 'EXEC'],
          ['-NOAUTH', `AUTH ${await cluster.createToken(`t${port}`)}`, 'RESET', 'CLIENT REPLY OFF'],
          ['-ERR unknown command', 'REPLCONF ACK 0'],
          ['-ERR unknown command', 'replconf getack *'],
        ] as const) {
          const replies = await linesOf(...lines, 'SET after 1');
          assert.ok(replies.at(-1)?.startsWith(error), String(replies));
          assert.equal(replies.filter((reply) => reply.startsWith('-')).length, 1);
        }
        assert.equal(await cluster.direct().get('after'), null);
      });

      it('sends one error for each other command that it lacks, or that is too large', async () => {
        const lacking = ['MONITOR', 'SYNC', 'PSYNC ? -1', 'REPLCONF capa eof', 'SHUTDOWN', 'SCRIPT DEBUG YES'];
        const name = 'x'.repeat(limits.transactionBytesMax + 1);
        const large = `*1\r\n$${name.length}\r\n${name}`;
        const replies = await linesOf(...lacking, large, 'PING', 'CLIENT REPLY SKIP', large);
        assert.equal(replies.map((reply) => reply[0]).join(''), '-------++');
      });
    });
  }

  it('closes the connection if a proxy cannot find out whether the client needs a password', async () => {
    const { port, network } = await cluster.addProxy();
    network.isDown = true;
    network.cut();
    assert.match(await transcriptOf(port, [...logout, 'QUIT']), /^-(LOADING|ERR) [^\n]*\n$/);
  });

  it('does not confirm a logout that was refused, or whose outcome is unknown', async () => {
    const { port, network } = await cluster.addProxy();
    let isSent = false;
    network.intercept = (frame, deliver) => {
      if (frame.includes('sess:1')) isSent = true;
      else deliver();
    };
    const transcript = transcriptOf(port, ['PING', ...logout, 'ECHO later', 'QUIT']);
    await until('the logout is sent', () => isSent);
    network.isDown = true;
    network.cut();
    assert.equal(await transcript, '+PONG\r\n');
  });
});
