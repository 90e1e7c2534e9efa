import assert from 'node:assert/strict';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { RedisSender } from '../src/connection/redis-sender.ts';

describe('the sender of Redis commands', () => {
  let clock: ManualClock;
  let sender: RedisSender;

  beforeEach(() => {
    clock = new ManualClock();
    sender = new RedisSender(clock);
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

  it('has given up if it ends later', async () => {
    await clock.pass(300);
    sender.onEnd();
    sender.onWrite();
    assert.equal(sender.waitedUntilMs, Number.NEGATIVE_INFINITY);
  });
});
