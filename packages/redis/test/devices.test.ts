import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { Requester } from '@holdfast/frontend';
import { isWrite, limits, type Request, RequestError } from '@holdfast/protocol';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';

type Row = [id: string, kind: string, state: string, isCurrent: number, count: number, ...rest: unknown[]];

describe('the commands on devices', () => {
  const server = useRedisNode();
  const [redis, other] = [server.connect(), server.connect()];
  let [tests, prefix] = [0, ''];
  beforeEach(() => {
    prefix = `app${++tests}:login:`;
  });
  afterEach(() => mock.restoreAll());
  const id = (name: string) => name.padEnd(32, '0');
  const key = (name: string) => prefix + id(name);
  const as = (name: string, user = 'ann') => ['CALLER', key(name), user];
  const create = (name: string, ...options: string[]) =>
    redis.call('SESSION.CREATE', key(name), 'ann', '{"agent":"curl","address":"192.0.2.1"}', 'PX', 60_000, ...options);
  const createAll = async (...names: string[]) => {
    for (const name of names) await create(name);
  };
  const rows = async (...options: string[]) =>
    (await redis.call('SESSION.DEVICES', 'ann', 'PREFIX', prefix, ...options)) as Row[];
  const left = async () =>
    ((await redis.call('SESSION.LIST', 'ann', 'PREFIX', prefix)) as string[][])
      .map(([one = '']) => one.slice(-32, -30))
      .sort();
  const endDevice = (name: string, ...options: string[]) =>
    redis.call('SESSION.ENDDEVICE', 'ann', id(name), 'PREFIX', prefix, ...options);
  const endOthers = (...options: string[]) => redis.call('SESSION.ENDOTHERS', 'ann', 'PREFIX', prefix, ...options);
  /** Runs `step` before each of the node's requests of this type. */
  const before = (type: Request['type'], step: () => Promise<unknown>) => {
    const { execute } = Requester.prototype;
    mock.method(Requester.prototype, 'execute', async function (this: Requester, ...args: Parameters<typeof execute>) {
      if (args[0].type === type) await step();
      return execute.apply(this, args);
    });
  };

  it('list each kind of record, and fold the pending and the machine ones apart from the caller', async () => {
    await create('t1');
    await create('d1', 'DEVICE', 'Phone', 'ADDRESS', '192.0.2.9');
    for (const name of ['d2', 'd3', 'd4']) await create(name, 'PENDING');
    for (const name of ['d5', 'd6']) await create(name, 'MACHINE');
    await createAll('i1', 'k1');
    const listed = await rows(...as('d3'));
    assert.deepEqual(
      listed.map((row) => `${row[0].slice(0, 2)} ${row.slice(1, 5)}`),
      [
        'd1 device,,0,1',
        'd3 device,pending,1,1',
        'd4 device,pending,0,2',
        'd6 device,machine,0,2',
        'i1 impersonation,,0,1',
        'k1 token,,0,1',
      ],
    );
    const value = '{"agent":"curl","address":"192.0.2.1"}';
    assert.deepEqual(listed[0]?.slice(7), ['Phone', 'curl', '192.0.2.1', ['192.0.2.9'], value, prefix]);
    assert.deepEqual(listed.at(-1)?.slice(7, 11), ['', 'curl', '192.0.2.1', ['192.0.2.1']]);
    assert.deepEqual((await rows(...as('t1')))[0]?.slice(1, 4), ['transition', '', 1]);
  });

  it("end a whole row and the transition record, but neither the caller's alike record nor a stranger's", async () => {
    await create('t1');
    for (const name of ['d1', 'd2', 'd3']) await create(name, 'PENDING');
    await create('k1');
    await redis.call('SESSION.CREATE', key('d9'), 'bob', '{}', 'PX', 60_000);
    assert.deepEqual([await endDevice('d9', ...as('d1')), await endDevice('', ...as('d1'))], [0, 0]);
    assert.equal(await endDevice('k1', ...as('d1')), 1);
    assert.deepEqual(await left(), ['d1', 'd2', 'd3', 't1']);
    assert.equal(await endDevice('d2', ...as('d1'), 'REASON', 'other-device'), 2);
    assert.deepEqual([await left(), await redis.exists(key('d9'))], [['d1'], 1]);
    const [{ cause, reason } = {}] = (await server.node.client().endedSessions('ann', { prefix })).items;
    assert.deepEqual([cause, reason], ['revoked-one', 'other-device']);
    assert.deepEqual([await endDevice('d1', ...as('d1')), await left()], [1, []]);
  });

  it('end a device for a caller from before the package, and under the longest prefix', async () => {
    prefix = 'login:'.padStart(128, 'x');
    await createAll('t1', 'd1');
    assert.deepEqual([await endDevice('d1', ...as('t1')), await left()], [1, []]);
  });

  it('rename the caller and end the others under every prefix, also if they are sent twice', async () => {
    await createAll('t1', 'd1', 'd2', 'k1');
    const guard = prefix.replace('login:', 'admin:login:');
    for (const name of ['d3', 'd4']) await redis.call('SESSION.CREATE', guard + id(name), 'ann', '{}', 'PX', 60_000);
    const options = ['PREFIX', guard, ...as('d1'), 'CALLER', guard + id('d3'), 'ann', 'RENAME', key('d1'), key('d5')];
    assert.deepEqual([await endOthers(...options), await endOthers(...options)], [4, 0]);
    assert.deepEqual(
      (await rows('PREFIX', guard)).map(([one]) => one),
      [id('d5'), id('d3')],
    );
  });

  it('rename nothing if the deletion is refused, as during a held upgrade', async () => {
    await createAll('d1', 'd2');
    const problem = 'this needs state machine version 11';
    before('revoke-keys', () => Promise.reject(new RequestError({ code: 'NOT_SUPPORTED', problem })));
    await assert.rejects(endOthers(...as('d1'), 'RENAME', key('d1'), key('d3')), /ERR this needs state machine/);
    assert.deepEqual(await left(), ['d1', 'd2']);
  });

  it("end the token that a copy of the caller's cookie creates just before the rename", async () => {
    await createAll('d1', 'd2');
    const { regenerate } = Requester.prototype;
    mock.method(Requester.prototype, 'regenerate', async function (this: Requester, from: string, to: string) {
      await other.call('SESSION.CREATE', key('k1'), 'ann', '{}', 'PX', 60_000, ...as('d1'));
      return regenerate.call(this, from, to);
    });
    assert.deepEqual([await endOthers(...as('d1'), 'RENAME', key('d1'), key('d3')), await left()], [2, ['d3']]);
  });

  it('serve a command that is sent again while it is still running', async () => {
    await createAll('d1', 'd2');
    const options = [...as('d1'), 'RENAME', key('d1'), key('d3')];
    before('revoke-keys', () => {
      mock.restoreAll();
      return other.call('SESSION.ENDOTHERS', 'ann', 'PREFIX', prefix, ...options);
    });
    assert.deepEqual([await endOthers(...options), await left()], [0, ['d3']]);
  });

  it('keep every caller under one prefix', async () => {
    await createAll('d1', 'i1', 'd2');
    const options = [...as('d1'), ...as('i1'), 'RENAME', key('d1'), key('d3')];
    assert.deepEqual([await endOthers(...options), await endOthers(...options), await left()], [1, 0, ['d3', 'i1']]);
  });

  it('end more records than the index lists, but no login that began after the caller had ended', async () => {
    const client = server.node.client();
    const ids = Array.from({ length: limits.sessionsPerUserMax }, (_, at) => key(`k${1_000 + at}`));
    const createMany = () => Promise.all(ids.map((one) => client.store(one, '{}', { user: 'ann' })));
    await createMany();
    await createAll('d1', 'i1', 'd2');
    await endOthers(...as('d1'), ...as('i1'), 'RENAME', key('d1'), key('d3'));
    assert.deepEqual(await left(), ['d3', 'i1']);
    await createMany();
    before('list', async () => {
      mock.restoreAll();
      await other.call('SESSION.DELUSER', 'ann', 'PREFIX', prefix);
      await other.call('SESSION.CREATE', key('d4'), 'ann', '{}', 'PX', 60_000);
    });
    await assert.rejects(endOthers(...as('d3')), /NOLOGIN/);
    assert.deepEqual(await left(), ['d4']);
  });

  describe('for a refused impersonation', () => {
    const abandon = () => redis.call('SESSION.ABANDON', ...['d1', 'i1', 'i2'].flatMap((name) => [key(name), 'ann']));
    const end = (name: string, reason: string) => redis.call('SESSION.END', key(name), 'REASON', reason);
    const later = <T>(action: () => Promise<T>) => withThresholds({ 'redis.returnOverlapMs': 0 }, action);
    const cases: Record<string, [event: () => Promise<unknown>, remaining: string[]]> = {
      'its last record was ended as a device': [() => endDevice('i2'), []],
      'an operator has deleted its last record': [() => redis.del(key('i2')), []],
      'its last record has expired': [() => redis.pexpire(key('i2'), 1).then(() => sleep(20)), []],
      'a record in the middle was ended': [() => endDevice('i1'), []],
      'the administrator has logged out': [() => end('d1', 'logout'), []],
      'the browser has returned': [() => end('i2', 'impersonation-end'), ['d1', 'i1']],
      'a return to the administrator is halfway done': [() => end('i1', 'impersonation-end'), ['d1']],
      'its last record was ended while the browser returned': [
        () => endDevice('i2').then(() => end('i2', 'impersonation-end')),
        ['d1', 'i1'],
      ],
      'its last record expired while the browser returned': [
        () => redis.pexpire(key('i2'), 1).then(() => sleep(5).then(() => end('i2', 'impersonation-end'))),
        ['d1', 'i1'],
      ],
      'an application has ended its last record twice': [
        () => endDevice('i2').then(() => end('i2', 'application')),
        [],
      ],
      'a login has replaced its last record': [() => end('i2', 'replaced'), ['d1', 'i1']],
      'its last record has a new secret': [
        () => redis.call('SESSION.RENAME', key('i2'), key('i3'), 'ann'),
        ['d1', 'i1', 'i3'],
      ],
    };
    for (const [name, [event, remaining]] of Object.entries(cases)) {
      it(`leave ${remaining.join(', ') || 'nothing'} if ${name}`, async () => {
        await createAll('d1', 'i1', 'i2');
        await event();
        await later(abandon);
        assert.deepEqual([await later(abandon), await left()], [0, remaining]);
      });
    }

    it("fail a request that overlaps the return, but only while the administrator's login lasts", async () => {
      await createAll('d1', 'i1', 'i2');
      await end('i2', 'impersonation-end');
      await assert.rejects(abandon(), /has just returned/);
      assert.deepEqual(await left(), ['d1', 'i1']);
      await end('i1', 'impersonation-end');
      await assert.rejects(abandon(), /has just returned/);
      await endDevice('d1');
      assert.equal(await abandon(), 0);
    });

    it('keep one more ending for a return that comes too late, however often it is sent', async () => {
      const endings = async () => (await server.node.client().endedSessions('ann', { prefix: key('i7') })).items;
      await createAll('i7');
      await endDevice('i7');
      for (let sent = 0; sent < 3; sent += 1) assert.equal(await end('i7', 'impersonation-end'), 0);
      assert.deepEqual(
        (await endings()).map(({ cause, reason }) => [cause, reason]).filter(([cause]) => cause === 'deleted'),
        [['deleted', 'impersonation-end']],
      );
      assert.deepEqual([await end('i8', 'impersonation-end'), await left()], [0, []]);
    });

    it('spare the administrator after a late return, although a policy keeps the record deleted', async () => {
      const client = server.node.client();
      const policy = { db: 0, pattern: `${key('i9')}*` };
      await client.execute({ type: 'set-policy', ...policy, stayDeletedMs: 60_000 });
      await createAll('d1', 'i9');
      await endDevice('i9');
      await end('i9', 'impersonation-end');
      assert.equal(await later(() => redis.call('SESSION.ABANDON', key('d1'), 'ann', key('i9'), 'ann')), 0);
    });

    it('let a late return succeed although its ending cannot be stored', async () => {
      await createAll('i6');
      await endDevice('i6');
      before('txn', () => Promise.reject(new RequestError({ code: 'NO_SPACE', problem: 'the disks are full' })));
      assert.equal(await end('i6', 'impersonation-end'), 0);
    });

    it("end no other user's record, and need each key's user", async () => {
      await createAll('d1');
      assert.equal(await redis.call('SESSION.ABANDON', key('d1'), 'bob'), 0);
      await assert.rejects(redis.call('SESSION.ABANDON', key('d1'), 'ann', key('i1')), /syntax error/);
      assert.deepEqual(await left(), ['d1']);
    });
  });

  describe('for a user whose index is full of other keys', () => {
    const others = Array.from({ length: limits.sessionsPerUserMax }, (_, at) => `other:${at}`);
    const fillIndex = () =>
      Promise.all(others.map((one) => redis.call('SESSION.CREATE', one, 'ann', '', 'PX', 60_000)));
    /** Runs `step` just before the first write that names this record. */
    const beforeDeletionOf = (name: string, step: () => Promise<unknown>) => {
      const [{ execute }, named] = [Requester.prototype, key(name)];
      mock.method(
        Requester.prototype,
        'execute',
        async function (this: Requester, ...args: Parameters<typeof execute>) {
          const { prefix: _prefix, ...request } = { prefix: '', ...args[0] };
          if (isWrite(args[0]) && JSON.stringify(request).includes(named)) {
            mock.restoreAll();
            await step();
          }
          return execute.apply(this, args);
        },
      );
    };
    beforeEach(async () => {
      await server.node.client().deleteByUser('ann');
      await fillIndex();
      await createAll('d1', 'd2', 'd3');
    });
    after(() => server.node.client().deleteByUser('ann'));
    const lastCause = async () => (await server.node.client().endedSessions('ann', { prefix })).items[0]?.cause;

    it('end one device, or the others in several pages, with their causes', async () => {
      assert.deepEqual([await endDevice('d3', ...as('d1')), await lastCause()], [1, 'revoked-one']);
      await createAll('k1', 'k2', 'k3', 'k4', 'i1');
      const count = await withThresholds({ 'redis.endingPageItems': 2 }, () => endOthers(...as('d1'), ...as('i1')));
      assert.deepEqual([count, await left(), await lastCause()], [5, ['d1', 'i1'], 'revoked-others']);
      assert.deepEqual([await endDevice('d1', ...as('d1')), await left()], [1, ['i1']]);
      assert.equal(await redis.exists(...others), others.length);
    });

    for (const [name, end] of Object.entries({
      'one device': () => endDevice('d2', ...as('d1')),
      'the others': () => endOthers(...as('d1')),
    })) {
      it(`do not end ${name} for a caller that ends just before the deletion`, async () => {
        beforeDeletionOf('d2', () => other.call('SESSION.ENDDEVICE', 'ann', id('d1'), 'PREFIX', prefix, ...as('d2')));
        await assert.rejects(end(), /NOLOGIN/);
        assert.deepEqual(await left(), ['d2', 'd3']);
      });
    }

    it('end a token that a device creates just before its deletion', async () => {
      const createToken = (name: string) =>
        other.call('SESSION.CREATE', key('k1'), 'ann', '', 'PX', 60_000, ...as(name));
      beforeDeletionOf('d2', () => createToken('d2'));
      assert.deepEqual([await endOthers(...as('d1')), await left()], [3, ['d1']]);
      beforeDeletionOf('d1', () => createToken('d1'));
      assert.deepEqual([await redis.call('SESSION.DELUSER', 'ann', 'PREFIX', prefix), await left()], [2, []]);
    });

    it('end a device that moves just before its deletion, or say that they have not', async () => {
      beforeDeletionOf('d2', () => other.call('SESSION.RENAME', key('d2'), key('d4'), 'ann'));
      assert.deepEqual([await endOthers(...as('d1')), await left()], [2, ['d1']]);
      await createAll('d2', 'd3');
      beforeDeletionOf('d2', () => other.call('SESSION.RENAME', key('d2'), key('d4'), 'ann'));
      const ending = withThresholds({ 'redis.endingPasses': 1 }, () => endOthers(...as('d1')));
      await assert.rejects(ending, /repeat the command/);
    });
  });

  it("do nothing for a caller whose record is gone, or is another user's", async () => {
    await createAll('d1', 'd2');
    for (const callers of [as('d3'), as('d1', 'bob'), [...as('d1'), ...as('d3')]]) {
      await assert.rejects(endDevice('d2', ...callers), /^ReplyError: NOLOGIN/);
      await assert.rejects(endOthers(...callers), /NOLOGIN/);
      await assert.rejects(endOthers(...callers, 'RENAME', callers[1] ?? '', key('d4')), /NOLOGIN/);
      await assert.rejects(create('k1', ...callers), /NOLOGIN/);
    }
    assert.deepEqual(await left(), ['d1', 'd2']);
  });

  it('let only one of two devices end the other, and no token outlive its creator', async () => {
    for (let round = 0; round < 30; round += 1) {
      await redis.call('SESSION.DELUSER', 'ann', 'PREFIX', prefix);
      await createAll('d1', 'd2');
      const results = await Promise.allSettled([
        endOthers(...as('d1')),
        round % 2 === 0
          ? other.call('SESSION.ENDDEVICE', 'ann', id('d1'), 'PREFIX', prefix, ...as('d2'))
          : other.call('SESSION.CREATE', key('k1'), 'ann', '{}', 'PX', 60_000, ...as('d2')),
      ]);
      assert.deepEqual(await left(), results[0].status === 'fulfilled' ? ['d1'] : ['d2']);
    }
  });

  it('keep tokens outside the limit and the bound of pending records, and through a FLUSHDB', async () => {
    await create('k1');
    const pending = Array.from({ length: 102 }, (_, at) => `d${1_000 + at}`);
    await Promise.all(pending.map((name) => create(name, 'PENDING')));
    await create('d2', 'LIMIT', '1', 'PREFIX', `${prefix}d`);
    await redis.flushdb();
    assert.deepEqual(await left(), ['d2', 'k1']);
  });

  it('refuse what could end the wrong logins', async () => {
    await createAll('d1', 'd2');
    await assert.rejects(redis.call('SESSION.DEVICES', 'ann', 'PREFIX', 'app'), /PREFIX.*ends in login:/);
    await assert.rejects(redis.call('SESSION.ENDOTHERS', 'ann', ...as('d1')), /PREFIX/);
    await assert.rejects(endOthers(), /give the CALLER/);
    await assert.rejects(endOthers(...as('d1'), 'RENAME', key('d2'), key('d3')), /only the key of a CALLER/);
    await assert.rejects(endOthers(...as('d1'), 'RENAME', key('d1'), key('d2')), /the new key exists/);
    await assert.rejects(endOthers(...Array.from({ length: 129 }, () => as('d1')).flat()), /over 128 times/);
    await assert.rejects(endOthers('CALLER', key('d1')), /syntax error/);
    assert.deepEqual(await left(), ['d1', 'd2']);
  });
});
