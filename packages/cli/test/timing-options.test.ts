// Tier: short
import assert from 'node:assert/strict';
import { electionTimeoutMs } from '../../replica/src/driver/raft-config.ts';
import { FakeIo } from './fake-io.ts';

describe('start --election-timeout, --lease-reads and --slowlog-threshold', () => {
  async function start(options: string) {
    const io = new FakeIo();
    io.node = () => Promise.reject(new Error('not started'));
    return { ...(await io.run(`start --data d ${options}`.trim())), settings: io.started[0] };
  }

  it('give the node that election timeout and that threshold', async () => {
    for (const [options, timeoutMs, thresholdMs] of [
      ['', 500, undefined],
      ['--election-timeout 500ms --slowlog-threshold 0', 500, 0],
      ['--election-timeout 4s --slowlog-threshold 2s', 4_000, 2_000],
    ] as const) {
      const { settings } = await start(options);
      assert.ok(settings !== undefined, options);
      assert.deepEqual([electionTimeoutMs(settings.tickMs), settings.slowlogThresholdMs], [timeoutMs, thresholdMs]);
    }
  });

  it('enable lease reads only on request', async () => {
    assert.equal((await start('')).settings?.leaseReads, undefined);
    assert.equal((await start('--lease-reads')).settings?.leaseReads, true);
  });

  for (const [options, problem] of [
    ['--election-timeout 499ms', /from 500ms to 4s/],
    ['--election-timeout 4001ms', /from 500ms to 4s/],
    ['--election-timeout 2000', /--election-timeout/],
    ['--slowlog-threshold fast', /--slowlog-threshold/],
  ] as const) {
    it(`refuse ${options}`, async () => {
      const { exitCode, stderr, settings } = await start(options);
      assert.deepEqual([exitCode, settings], [2, undefined]);
      assert.match(stderr, problem);
    });
  }
});
