import assert from 'node:assert/strict';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

const commandsOf = (text: string): string[][] => text.split(/\s*[|\n]\s*/).map((command) => command.split(' '));

/** What depends on other nodes, on time or on faults is tested in the simulation package. */
describe('blocking pops', () => {
  let node: RedisNode;
  let other: RespClient;
  let waiter: RespClient;

  const send = (text: string, client = other): Promise<Resp[]> => client.send(commandsOf(text));
  const text = async (command: string): Promise<string> => String((await send(command))[0]);

  async function untilBlocked(count: number): Promise<void> {
    while (!(await text('INFO clients')).includes(`blocked_clients:${count}\r`));
  }

  before(async () => {
    node = await startRedisNode();
  });

  after(() => node?.[Symbol.asyncDispose]());

  beforeEach(async () => {
    [other, waiter] = [new RespClient(node.port), new RespClient(node.port)];
    await send('FLUSHALL');
  });

  afterEach(async () => {
    waiter[Symbol.dispose]();
    await untilBlocked(0);
    other[Symbol.dispose]();
  });

  for (const version of [2, 3]) {
    it(`reply like redis-server in RESP${version}, also in transactions`, async function () {
      if (!isRedisInstalled) skip(this, 'requires redis-server');
      await using reference = await startRedisServer();
      using theirs = new RespClient(reference.port);
      const fill = 'RPUSH l a b c d e f g h i|ZADD z 1 a 2.5 b 3 c 4 d 5 e|SET s v';
      const popsOf = (list: string, set: string) => `BLPOP none ${list} 0.001|BRPOP ${list} ${list} 1e-3
        BLMOVE ${list} to LEFT right .001|BRPOPLPUSH ${list} to 0.001|BLMPOP 0.001 2 none ${list} RIGHT COUNT 2
        BLMPOP 0.001 1 ${list} left|BZPOPMIN none ${set} 0.001|BZPOPMAX ${set} 0.001|BZMPOP 0.001 1 ${set} MAX COUNT 2`;
      const pops = `${popsOf('l', 'z')}|${popsOf('none', 'none')}|${popsOf('s', 'l')}|BLPOP l s 0|BRPOPLPUSH l s 0`;
      const invalid = `BLPOP l -1|BLPOP l x|BLPOP l nan|BLPOP l|BZPOPMIN z -0.5|BLMOVE l to UP LEFT x|BLMPOP x 1 l LEFT
        BLMPOP 0 0 l LEFT|BLMPOP 0 2 l LEFT|BLMPOP 0 1 l LEFT COUNT 0|BZMPOP 0 1 z LEFT|BZMPOP 0 1 z MIN COUNT 1 COUNT 2`;
      const commands = commandsOf(`${fill}|${pops}|${invalid}|${fill}|MULTI|${pops}|BLPOP none 0|BLPOP l -1|EXEC
        LRANGE to 0 -1|COMMAND GETKEYS BLMPOP 0 2 a b LEFT|COMMAND GETKEYS BLPOP a b 0`);
      const [actual, expected] = await Promise.all(
        [other, theirs].map(async (client) => (await client.send([['HELLO', String(version)], ...commands])).slice(1)),
      );
      for (const [at, command] of commands.entries()) assert.deepEqual(actual?.[at], expected?.[at], command.join(' '));
    });
  }

  it('return at once in scripts', async () => {
    const script = "return{redis.call('blpop','l',0),redis.call('blpop','l',0),redis.call('bzpopmin','z',0)}";
    assert.deepEqual(await send(`RPUSH l a|EVAL ${script} 0`), [':1', ['*', ['*', '$l', '$a'], 'null $', 'null $']]);
  });

  it('refuse a timeout beyond 64 bits, and wait with one beyond the range of timers', async () => {
    assert.deepEqual(await send('BLPOP l 1e16|BLPOP l inf'), Array(2).fill('-ERR timeout is out of range'));
    const popping = send('BLPOP l 9e15', waiter);
    await untilBlocked(1);
    await send('RPUSH l a');
    assert.deepEqual(await popping, [['*', '$l', '$a']]);
  });

  it('hold back the commands behind them, but not the replies before them', async () => {
    const replies: Resp[] = [];
    const popping = waiter.send(commandsOf('SET before 1|BLPOP l 0|SET behind 1|BZPOPMIN z 0'), replies);
    await untilBlocked(1);
    assert.deepEqual(await send('EXISTS behind|ZADD z 1 m'), [':0', ':1']);
    assert.deepEqual(replies, ['+OK']);
    await send('RPUSH l a');
    assert.deepEqual(await popping, ['+OK', ['*', '$l', '$a'], '+OK', ['*', '$z', '$m', '$1']]);
  });

  it('let messages through to a RESP3 subscriber', async () => {
    await send('HELLO 3', waiter);
    const replies: Resp[] = [];
    // This client reads a push as its header followed by its items.
    waiter.send(commandsOf(`SUBSCRIBE news|BLPOP l 0${'|PING'.repeat(7)}`), replies).catch(() => {});
    await untilBlocked(1);
    await send('PUBLISH news hello');
    while (!replies.includes('$hello')) await untilBlocked(1);
  });

  it('are not woken by another type, but by any command that creates the list', async () => {
    const popping = send('BLPOP l 0', waiter);
    await untilBlocked(1);
    await send('MULTI|RPUSH l gone|DEL l|SET l text|EXEC');
    await send('RPUSH staged a|RENAME staged l');
    assert.deepEqual(await popping, [['*', '$l', '$a']]);
  });

  it('wake for the longest key, only in their own database', async () => {
    const key = '\xff'.repeat(32_768);
    const popping = send(`SELECT 1|BLPOP ${key} 0`, waiter);
    await untilBlocked(1);
    await send(`RPUSH ${key} zero|SELECT 1|RPUSH ${key} one`);
    assert.deepEqual((await popping)[1], ['*', `$${key}`, '$one']);
  });

  it('pop nothing for a client that has gone, and drop the rest of its pipeline', async () => {
    send('BLPOP l 0|SET behind 1', waiter).catch(() => {});
    await untilBlocked(1);
    waiter[Symbol.dispose]();
    await untilBlocked(0);
    assert.deepEqual(await send('RPUSH l a|BLPOP l 1|EXISTS behind'), [':1', ['*', '$l', '$a'], ':0']);
  });

  it('serve a client that closes its sending half at once, until one would have to wait', async () => {
    await send('RPUSH l a b');
    const replies = await new Wire(node.port).end(`${'BLPOP l 0\r\n'.repeat(3)}SET behind 1\r\n`);
    assert.equal(replies, '*2\r\n$1\r\nl\r\n$1\r\na\r\n*2\r\n$1\r\nl\r\n$1\r\nb\r\n');
    assert.deepEqual(await send('RPUSH l c|BLPOP l 1|EXISTS behind'), [':1', ['*', '$l', '$c'], ':0']);
  });

  it('show in CLIENT LIST with their memory, and end by CLIENT UNBLOCK', async () => {
    const id = String((await send('CLIENT ID', waiter))[0]).slice(1);
    const keys = Array.from({ length: 1_000 }, (_, i) => `key${i}`).join(' ');
    const popping = send(`BLPOP ${keys} 0|BLMOVE l to LEFT LEFT 0|PING`, waiter);
    await untilBlocked(1);
    const line = await text(`CLIENT LIST ID ${id}`);
    assert.match(line, / flags=b .* cmd=blpop /);
    assert.ok(Number(/tot-mem=(\d+)/.exec(line)?.[1]) > 500_000, line);
    assert.deepEqual(await send(`CLIENT UNBLOCK x|CLIENT UNBLOCK ${id} NOW|CLIENT UNBLOCK 0|CLIENT UNBLOCK ${id}`), [
      '-ERR value is not an integer or out of range',
      '-ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR',
      ':0',
      ':1',
    ]);
    await untilBlocked(1);
    assert.equal(await text(`CLIENT UNBLOCK ${id} error`), ':1');
    assert.deepEqual(await popping, ['null *', '-UNBLOCKED client unblocked via CLIENT UNBLOCK', '+PONG']);
    assert.equal(await text(`CLIENT UNBLOCK ${id}`), ':0');
  });
});
