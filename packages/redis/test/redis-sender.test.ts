import assert from 'node:assert/strict';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { RedisSender } from '../src/connection/redis-sender.ts';

describe('the sender of Redis commands', () => {
  let clock: ManualClock;
  let sender: RedisSender;
  const pauses = { ticks: 0 };

  beforeEach(() => {
    clock = new ManualClock();
    sender = new RedisSender(clock, pauses);
    sender.onRead(100);
  });

  it('dates a command by the burst of reads that completed it', async () => {
    await clock.pass(700);
    sender.onRead(50);
    await clock.pass(7);
    sender.onRead(50);
    await clock.pass(5_000);
    const times = [100, 99, 0].map((unparsedBytes) => {
      sender.onParsed(unparsedBytes);
      return sender.commandAtMs;
    });
    assert.deepEqual(times, [0, 700, 700]);
  });

  it('has waited until the last reply but one, if it ended with its last command', async () => {
    sender.onEnd();
    for (const waitedUntilMs of [0, 1_000]) {
      await clock.pass(1_000);
      sender.onWrite();
      assert.equal(sender.waitedUntilMs, waitedUntilMs);
    }
    sender.onClose();
    assert.equal(sender.waitedUntilMs, Number.NEGATIVE_INFINITY);
  });

  it('still waits if a busy node notices its end late', async () => {
    await clock.pass(400);
    pauses.ticks += 1;
    sender.onEnd();
    assert.equal(sender.waitedUntilMs, 400);
  });

  it('has given up if it ends later', async () => {
    await clock.pass(300);
    pauses.ticks += 3;
    sender.onEnd();
    sender.onWrite();
    assert.equal(sender.waitedUntilMs, Number.NEGATIVE_INFINITY);
  });
});
