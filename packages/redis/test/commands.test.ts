// Tier: short
/** What single commands do in cases that random ones seldom meet. */
import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

describe('a Redis command', () => {
  const server = useRedisNode();
  let wire: Wire;

  beforeEach(() => {
    wire = new Wire(server.port);
  });
  afterEach(() => wire.close());

  /** The replies to these lines, with spaces for the ends of lines. */
  const say = async (...lines: string[]): Promise<string> => {
    const replies = await wire.send([...lines, 'ECHO .', ''].join('\r\n'), '$1\r\n.\r\n');
    return replies.split('\r\n').slice(0, -3).join(' ');
  };
  /** Like `say`, but in a transaction, so that no time passes between the lines. */
  const sayAtOnce = async (...lines: string[]): Promise<string> =>
    (await say('MULTI', ...lines, 'EXEC')).replace(/^\+OK (\+QUEUED )+\*\d+ /, '');
  const many = Array.from({ length: 200 }, (_, i) => `many:${i}`);

  it('has the HELP that its error recommends', async () => {
    for (const name of ['CLIENT', 'COMMAND', 'CONFIG', 'FUNCTION', 'MEMORY', 'OBJECT', 'PUBSUB', 'SCRIPT', 'SLOWLOG']) {
      assert.equal(await say(`${name} nothing`), `-ERR unknown subcommand 'nothing'. Try ${name} HELP.`);
      assert.match(await say(`${name} help`), new RegExp(`^\\*\\d+ \\+${name} `));
    }
  });

  it('EXEC of many deletions never deletes a key that it only reads', async () => {
    await say('SET looked-at 1', 'SET many:0 1', 'MULTI', 'EXISTS looked-at', `DEL ${many.join(' ')}`, 'EXEC');
    assert.equal(await say('EXISTS looked-at'), ':1');
  });

  it('EXEC of many deletions does not bypass WATCH', async () => {
    const replies = await say('SET many:0 1', 'WATCH many:1', 'SET many:1 1', 'MULTI', `DEL ${many.join(' ')}`, 'EXEC');
    assert.match(replies, /\*-1$/);
  });

  it('EXEC of many deletions deletes a key that it has set', async () => {
    await say('SET many:0 old', 'MULTI', 'SET many:0 new', `DEL ${many.join(' ')}`, 'EXEC');
    assert.equal(await say('EXISTS many:0'), ':0');
  });

  it('EXEC that is aborted leaves the connection as it was, even with UNWATCH in it', async () => {
    assert.match(await say('WATCH w', 'SET w 1', 'MULTI', 'UNWATCH', 'SELECT 5', 'CLIENT SETNAME n', 'EXEC'), /\*-1$/);
    assert.equal(await say('EXISTS w', 'CLIENT GETNAME'), ':1 $-1');
  });

  it('MULTI counts inline commands against its size', async () => {
    const lines = Array.from({ length: 280 }, () => `GET k${' '.repeat(60_000)}`);
    assert.match(await say('MULTI', ...lines, 'EXEC'), /QUEUED -ERR a transaction has at most/);
  });

  it('WATCH bounds the keys of a connection, and then fails its transaction', async () => {
    const lines = Array.from(
      { length: 21 },
      (_, i) => `WATCH ${Array.from({ length: 5_000 }, (_, k) => `${i}:${k}`).join(' ')}`,
    );
    assert.match(
      await say(...lines, 'MULTI', 'SET unwatched 1', 'EXEC'),
      /^(\+OK ){20}-ERR a connection can watch .* \*-1$/,
    );
  });

  it('WATCH refuses a key that is too long, but watches the others', async () => {
    const watch = `WATCH ${'k'.repeat(40_000)} guard`;
    assert.match(await say(watch, 'SET guard 1', 'MULTI', 'SET guard 2', 'EXEC'), /^-ERR key is too long.* \*-1$/);
    assert.match(await say(watch, 'MULTI', 'SET guard 2', 'EXEC'), /^-ERR key is too long.* \*1 \+OK$/);
  });

  it('MSET of many keys refuses a key without a value', async () => {
    assert.match(await say(`MSET ${many.join(' v ')}`, 'EXISTS many:7'), /^-ERR wrong number of arguments.* :0$/);
  });

  it('FLUSHDB and FLUSHALL delete nothing when given an unknown option', async () => {
    assert.equal(
      await say('SET f 1', 'FLUSHDB 3', 'FLUSHALL help', 'EXISTS f'),
      '+OK -ERR syntax error -ERR syntax error :1',
    );
  });

  it('HSET with EXPIRE keeps the user, tags and lifetime of a session', async () => {
    const client = server.node.client();
    await client.store('owned', { a: 1 }, { user: 'ann', tags: ['t'], lifetimeMs: 500_000 });
    await say('MULTI', 'HSET owned b 2', 'EXPIRE owned 100', 'EXEC');
    const { user, tags, lifetimeMs } = (await client.get('owned'))?.metadata ?? {};
    assert.deepEqual([user, tags, lifetimeMs], ['ann', ['t'], 500_000]);
  });

  it('SET with PX creates a session that expires after exactly that many milliseconds', async () => {
    await say('SET exact v PX 123457');
    const { createdAt = 0 } = (await server.node.client().get('exact'))?.metadata ?? {};
    assert.equal(await say('PEXPIRETIME exact'), `:${createdAt + 123_457}`);
  });

  it('EVAL answers within the protocol, whatever a script returns', async () => {
    assert.equal(await say('EVAL "return {1/0, 1e30}" 0'), '*2 :-9223372036854775808 :-9223372036854775808');
    assert.equal(await wire.send(`EVAL "return {ok='a'..string.char(13,10)..'b'}" 0\r\n`, 'b\r\n'), '+a  b\r\n');
  });

  it('TTL rounds to the nearest second', async () => {
    const replies = await say('MULTI', 'SET near v PX 100499', 'TTL near', 'PEXPIRE near 100500', 'TTL near', 'EXEC');
    assert.match(replies, /\+OK :100 :1 :101$/);
  });

  it('GET is one read, also of what is not stored as a string', async () => {
    const client = server.node.client();
    await client.store('number', 42);
    assert.equal(await say('GET number'), '$2 42');
    assert.equal((await client.meta('number'))?.accessCount, 1);
  });

  it('TOUCH is one read, unlike EXISTS', async () => {
    const client = server.node.client();
    await client.store('touched', 42);
    assert.equal(await say('EXISTS touched', 'TOUCH touched'), ':1 :1');
    assert.equal((await client.meta('touched'))?.accessCount, 1);
  });

  it('EVAL knows the time of the cluster', async () => {
    const seconds = Number((await say(`EVAL "return tonumber(redis.call('TIME')[1])" 0`)).slice(1));
    assert.ok(Math.abs(seconds - Date.now() / 1_000) < 60, `${seconds}`);
  });

  it('SMOVE leaves a watched set as it is when that has the member already', async () => {
    await wire.send('SADD from a b\r\nSADD to a\r\nWATCH to\r\n', '+OK\r\n');
    const other = new Wire(server.port);
    assert.equal(await other.send('SMOVE from to a\r\nSMEMBERS from\r\n', 'b\r\n'), ':1\r\n*1\r\n$1\r\nb\r\n');
    other.close();
    assert.equal(await wire.send('MULTI\r\nSADD to c\r\nEXEC\r\n', ':1\r\n'), '+OK\r\n+QUEUED\r\n*1\r\n:1\r\n');
  });

  it('HINCRBYFLOAT refuses to add anything but a finite number, whatever the field holds', async () => {
    await wire.send('HSET hash field text\r\n', '\r\n');
    assert.equal(await wire.send('HINCRBYFLOAT hash field inf\r\n', '\r\n'), '-ERR value is NaN or Infinity\r\n');
  });

  it('CONFIG SET accepts only a value that is already in effect', async () => {
    assert.equal(await wire.send('CONFIG SET save "" maxmemory 0\r\n', '\r\n'), '+OK\r\n');
    assert.equal(await wire.send('CONFIG SET list-compress-depth 1 set-max-intset-entries 1\r\n', '\r\n'), '+OK\r\n');
    assert.match(await wire.send('CONFIG SET save "" maxmemory 1000\r\n', '\r\n'), /^-ERR CONFIG SET failed/);
  });

  it('CLIENT KILL has ended the connection when it answers', async () => {
    const other = new Wire(server.port);
    const id = /:(\d+)/.exec(await other.send('CLIENT ID\r\n', '\r\n'))?.[1];
    const list = await wire.send(`CLIENT KILL ID ${id}\r\nCLIENT LIST\r\nECHO end\r\n`, 'end\r\n');
    assert.match(list, /^:1\r\n/);
    assert.equal(list.includes(`id=${id} `), false);
    assert.equal(await other.rest(), '');
  });

  it('CLIENT LIST shows both ends of a connection, by which it can be killed', async () => {
    const laddr = `127.0.0.1:${server.port}`;
    assert.match(await wire.send('CLIENT LIST\r\nECHO end\r\n', 'end\r\n'), new RegExp(` laddr=${laddr} `));
    assert.equal(await wire.send(`CLIENT KILL LADDR ${laddr} SKIPME yes\r\n`, '\r\n'), ':0\r\n');
  });

  it('SET with IFEQ or IFNE compares the current value', async () => {
    assert.equal(await say('SET cas a IFEQ x', 'SET cas a IFEQ x GET', 'SET cas a IFNE x'), '$-1 $-1 +OK');
    assert.equal(await say('SET cas b IFEQ x', 'SET cas b IFNE a GET', 'GET cas'), '$-1 $1 a $1 a');
    assert.equal(
      await sayAtOnce('SET cas nx EX 100 IFEQ a GET', 'SET cas c IFEQ nx KEEPTTL', 'TTL cas'),
      '$1 a +OK :100',
    );
    for (const options of ['IFEQ', 'IFEQ c NX', 'XX IFNE x', 'IFEQ c IFEQ c', 'IFEQ c IFNE x'])
      assert.equal(await say(`SET cas d ${options}`), '-ERR syntax error', options);
    assert.match(await say('RPUSH cas-list a', 'SET cas-list b IFNE a', 'TYPE cas-list'), /-WRONGTYPE .* \+list$/);
  });

  it('DELIFEQ and DELEX release a lock only for its owner', async () => {
    assert.equal(await say('SET lock a', 'DELIFEQ lock b', 'DELIFEQ lock a', 'DELIFEQ lock a'), '+OK :0 :1 :0');
    assert.equal(
      await say('SET lock a', 'DELEX lock IFEQ b', 'DELEX lock IFNE a', 'DELEX lock ifeq a'),
      '+OK :0 :0 :1',
    );
    assert.equal(await say('DELEX lock IFNE a', 'SET lock a', 'DELEX lock IFNE b'), ':0 +OK :1');
    assert.match(await say('SADD lock a', 'DELIFEQ lock a', 'DELEX lock IFNE a'), /^:1( -WRONGTYPE [^-]*){2}$/);
    assert.match(await say('DELEX lock IFEQ', 'DELEX lock NX a', 'DELEX lock'), /^(-ERR [^-]*){2} :1$/);
  });

  it('on bits keeps to the limits on size and work', async () => {
    const bits = 8 * 8 * 1_048_576;
    for (const write of [`SETBIT bits ${bits} 1`, `BITFIELD bits SET u8 0 1 SET u2 ${bits - 1} 1`])
      assert.match(await say(write, 'EXISTS bits'), /^-ERR string exceeds .* :0$/);
    assert.equal(await say(`SETBIT bits ${bits - 1} 1`, 'BITCOUNT bits', 'BITPOS bits 1'), `:0 :1 :${bits - 1}`);
    assert.match(await say(`BITOP OR all${' bits'.repeat(9)}`, 'DEL all bits'), /nothing was written.* :1$/);
  });

  it('on bits checks its range, and changes no copy or earlier reply', async () => {
    assert.equal(await say('BITCOUNT b 0 1 WORD', 'BITPOS b 1 0 1 BIT 1'), '-ERR syntax error -ERR syntax error');
    const replies = await say('SET b a', 'MULTI', 'COPY b b2', 'GET b', 'SETBIT b 6 1', 'MGET b b2', 'EXEC');
    assert.match(replies, /:1 \$1 a :0 \*2 \$1 c \$1 a$/);
    assert.equal(await say('BITFIELD_RO b GET u8 4294967295'), '*1 :0');
  });

  it('MSETEX sets all keys with one TTL, or none', async () => {
    assert.equal(
      await sayAtOnce('MSETEX 2 m:a 1 m:b 2 XX', 'MSETEX 2 m:a 1 m:b 2 EX 100 NX', 'TTL m:a', 'TTL m:b'),
      ':0 :1 :100 :100',
    );
    assert.equal(await say('MSETEX 2 m:a 3 m:c 3 NX', 'MSETEX 2 m:a 3 m:c 3 XX', 'EXISTS m:c'), ':0 :0 :0');
    assert.equal(
      await sayAtOnce('EXPIRE m:a 100', 'MSETEX 2 m:a 3 m:a 4 XX KEEPTTL', 'GET m:a', 'TTL m:a'),
      ':1 :1 $1 4 :100',
    );
    assert.equal(await say('MSETEX 1 m:a 5', 'TTL m:a', 'MSETEX 1 m:a 6 PXAT 1', 'EXISTS m:a'), ':1 :-1 :1 :0');
    assert.equal(await say('COMMAND GETKEYS SESSION.SETUSER a ann'), '*1 $1 a');
    assert.equal(await say('COMMAND GETKEYS MSETEX 2 a 1 b 2 EX 1'), '*2 $1 a $1 b');
    for (const count of ['0', '-1', 'x', '99999999999'])
      assert.equal(await say(`MSETEX ${count} m:a 1`), '-ERR invalid numkeys value or out of range');
    for (const rest of ['2 m:a 1', '2 m:a 1 m:b', '1 m:a 1 GET', '1 m:a 1 NX XX', '1 m:a 1 IFEQ 1'])
      assert.equal(await say(`MSETEX ${rest}`, 'EXISTS m:a'), '-ERR syntax error :0', rest);
  });

  it('says what is unsupported about field expiry and digests', async () => {
    const names = 'HSETEX HGETEX HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT HEXPIRETIME HPEXPIRETIME HTTL HPTTL HPERSIST';
    for (const name of names.split(' ')) assert.match(await say(`${name} h`), /does not support hash field expiry/);
    for (const line of ['DIGEST k', 'SET k v IFDEQ 0', 'DELEX k IFDNE 0'])
      assert.match(await say(line), /does not support digests/);
  });

  it('accepts every expiry time that Redis accepts, and shortens it to 100 years', async () => {
    const limitS = 100 * 365 * 86_400;
    for (const line of ['PEXPIREAT far 9223372036854775807', 'EXPIREAT far 9223372036854775'])
      assert.match(await say('SET far v', 'MULTI', line, 'TTL far', 'EXEC'), new RegExp(`:1 :${limitS}$`));
    assert.equal(await say('SET far v PXAT 9223372036854775807', 'PEXPIRE far -9223372036854775808'), '+OK :1');
    for (const line of [
      'EXPIREAT far 9223372036854776',
      'EXPIRE far -9223372036854776',
      'PEXPIRE far 9223372036854775807',
    ])
      assert.match(await say(line), /^-ERR invalid expire time/);
  });

  it('accepts what client libraries can send when they connect', async () => {
    const lines = ['CLIENT CAPA redirect', 'READONLY', 'READWRITE', 'CLIENT NO-TOUCH ON', 'CLIENT NO-EVICT ON'];
    for (const line of lines) assert.equal(await say(line), '+OK', line);
    assert.equal(await say('CLUSTER SLOTS'), '-ERR This instance has cluster support disabled');
  });
});
