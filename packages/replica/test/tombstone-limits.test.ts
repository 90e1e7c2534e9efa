// Tier: short
import assert from 'node:assert/strict';
import { DiskLimit, memoryRatio } from '../src/maintenance/tombstone-limits.ts';

const MIB = 1_048_576;

/** A volume with the default reserve and ballast, and a full log. Sizes are in MiB. */
function volume(size: number) {
  const limit = new DiskLimit();
  return (tombstones: number, sessions: number, others: number) => {
    const verdict = limit.judge({
      tombstoneBytes: tombstones * MIB,
      tableBytes: (tombstones + sessions) * MIB,
      otherBytes: others * MIB,
      spareBytes: (size - 88 - 1_024 - tombstones - sessions - others) * MIB,
    });
    return { ...verdict, isDue: verdict.isOutgrown || verdict.isFilled };
  };
}

describe('the limit on tombstones', () => {
  for (const [sessions, others] of [
    [0, 0],
    [6_000, 0],
    [100, 7_000],
  ] as const) {
    it(`is reached shortly before a shortage, beside ${sessions} MiB of sessions and ${others} MiB of other files`, () => {
      const judge = volume(10_240);
      const room = 9_128 - sessions - others;
      let size = 0;
      while (size < room && !judge(size, sessions, others).isDue) size += 1;
      assert.ok(size > 0.8 * room && size < room - 32, `${size} of ${room}`);
    });
  }

  it('drops none when other files fill the disk, slowly or before a start', () => {
    const judge = volume(10_240);
    for (let others = 0; others <= 6_000; others += 10) assert.ok(!judge(3_000 + others / 1_000, 200, others).isDue);
    assert.ok(!volume(10_240)(3_000, 200, 6_000).isDue);
  });

  it('frees a disk that tombstones had filled before the start', () => {
    assert.ok(volume(10_240)(9_150, 0, 30).isDue);
  });

  it("keeps a week of 100,000 logouts a day on the chart's volume, even if sessions fill it", () => {
    const judge = volume(10_240);
    for (let sessions = 0; sessions < 9_200; sessions += 10) assert.ok(judge(51, sessions, 0).ratio < 0.5);
  });

  it('applies to memory only if it is short, and tombstones take a tenth of it', () => {
    const isReached = (bytes: number, usedBytes: number, limitBytes = 100) =>
      memoryRatio(bytes, { usedBytes, limitBytes }) >= 1;
    assert.deepEqual(
      [isReached(40, 69), isReached(40, 71), isReached(9, 90), isReached(40, 0, Infinity)],
      [false, true, false, false],
    );
  });
});
