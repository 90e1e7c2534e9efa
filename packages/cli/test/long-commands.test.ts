// Tier: short
import assert from 'node:assert/strict';
import { limits, RequestError } from '@holdfast/protocol';
import { FakeIo } from './fake-io.ts';

describe('commands that outlast the default timeout', () => {
  it('cleanup waits, unless --timeout is given', async () => {
    const io = new FakeIo();
    io.respond = () => ({ removed: 1, removedSinceLastCleanup: 1 });
    await io.run('cleanup');
    await io.run('cleanup --timeout 2s');
    assert.deepEqual(
      io.requests.map(({ options }) => options?.timeoutMs),
      [limits.timeoutMsMax, undefined],
    );
  });

  it('cleanup stops waiting when the cluster stops answering', async () => {
    const io = new FakeIo();
    io.respond = ({ type }) => {
      if (type === 'cleanup') return new Promise(() => {});
      throw new RequestError({ code: 'NO_QUORUM', problem: 'no leader' });
    };
    assert.equal((await io.run('cleanup')).exitCode, 6);
  });

  it('key rotate outlasts a progress query that times out', async () => {
    const io = new FakeIo();
    const phases = ['log', undefined, 'done'];
    io.respond = ({ type }) => {
      if (type === 'status') return { nodes: [{ name: 'n1', address: 'a:1' }] };
      const phase = phases.shift();
      if (phase === undefined) throw new RequestError({ code: 'TIMEOUT', timeoutMs: 5_000 });
      return { node: 'n1', keys: { newest: 'k', inUse: ['k'] }, rotation: { phase, records: 0 } };
    };
    const { exitCode, stderr } = await io.run('key rotate');
    assert.equal(exitCode, 0, stderr);
    assert.match(stderr, /backups are not re-encrypted/);
  });
});
