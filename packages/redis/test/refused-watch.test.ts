// Tier: short
import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import type { RunDispatcher } from '../src/execution/run-dispatcher.ts';
import { REQUEST_BYTES_MAX } from '../src/protocol/limits.ts';
import { connect } from './scripted-connection.ts';

describe('a transaction after a refused WATCH', () => {
  const transaction = 'MULTI\r\nSET k 1\r\nEXEC\r\n';
  let isCutOff: boolean;
  let runs: number;
  let client: ReturnType<typeof connect>;

  beforeEach(() => {
    isCutOff = false;
    runs = 0;
    const dispatcher = { openUnits: 0, submit: () => (runs += 1) } as unknown as RunDispatcher;
    client = connect({ requests: testService(undefined, { clock: new ManualClock() }), dispatcher }, () => isCutOff);
  });

  async function watchDuringOutage(): Promise<void> {
    isCutOff = true;
    // INFO during the outage keeps the connection open.
    await client.send('INFO server\r\n');
    client.lines();
    await client.send('WATCH k\r\n');
    assert.match(client.lines().join(), /quorum/);
    isCutOff = false;
  }

  it('is aborted although the quorum has returned, and the next one runs', async () => {
    await watchDuringOutage();
    await client.send(transaction);
    assert.deepEqual([client.lines(), runs], [['*-1'], 0]);
    await client.send(transaction);
    assert.equal(runs, 1);
  });

  it('runs after UNWATCH', async () => {
    await watchDuringOutage();
    await client.send(`UNWATCH\r\n${transaction}`);
    assert.equal(runs, 1);
  });

  it('is aborted if the WATCH was too large', async () => {
    await client.send(`*2\r\n$5\r\nWATCH\r\n$${REQUEST_BYTES_MAX}\r\n${'k'.repeat(REQUEST_BYTES_MAX)}\r\n`);
    assert.match(client.lines().join(), /^-ERR/);
    await client.send(transaction);
    assert.deepEqual([client.lines(), runs], [['*-1'], 0]);
  });

  it('runs if the WATCH had no key, as in Redis', async () => {
    await client.send(`WATCH\r\n${transaction}`);
    assert.equal(runs, 1);
  });
});
