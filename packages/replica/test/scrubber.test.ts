// Tier: short
import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Scrubber } from '../src/state/scrubber.ts';

describe('the scrubber', () => {
  it('slows down while the node sends its state, but never stops', async () => {
    const clock = new ManualClock();
    let isSending = true;
    let slices = 0;
    const verify = async (pause = async (): Promise<void> => {}): Promise<void> => {
      for (; slices < 100; slices += 1) await pause();
    };
    const scrubber = new Scrubber({
      machine: () => ({ verify }),
      engine: {},
      isSendingState: () => isSending,
      clock,
      report: () => {},
      onFatal: (error) => assert.fail(String(error)),
    });
    scrubber.start();
    await clock.pass(3_500);
    assert.equal(slices, 3);
    isSending = false;
    await clock.pass(3_500);
    assert.equal(slices, 100);
    scrubber.stop();
  });
});
