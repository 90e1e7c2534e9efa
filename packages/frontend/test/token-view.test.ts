// Tier: short
import assert from 'node:assert/strict';
import { timeouts } from '@holdfast/protocol';
import { settled } from '../../../test-kit/src/manual-clock.ts';
import { TokenView } from '../src/token-view.ts';

describe("a node's view of the tokens", () => {
  let nowMs: number;
  let syncs: { resolve(): void; reject(): void }[];
  let view: TokenView;
  beforeEach(() => {
    [nowMs, syncs] = [100, []];
    const sync = () => new Promise<void>((resolve, reject) => syncs.push({ resolve, reject }));
    view = new TokenView({ find: () => undefined, nowMs: () => 0, sync }, () => nowMs);
  });

  async function refresh(end: 'resolve' | 'reject'): Promise<void> {
    view.refresh();
    view.refresh();
    syncs.at(-1)?.[end]();
    await settled();
  }

  it('syncs once in each interval', async () => {
    for (const [passedMs, count] of [
      [0, 1],
      [timeouts.tokenRefreshMs - 1, 1],
      [1, 2],
    ] as const) {
      nowMs += passedMs;
      await refresh('resolve');
      assert.equal(syncs.length, count);
    }
  });

  it('is cut off only if it is old and its last sync has failed', async () => {
    assert.equal(view.isCutOff, false);
    await refresh('reject');
    assert.equal(view.isCutOff, true);
    await refresh('resolve');
    nowMs += timeouts.tokenGraceMs;
    assert.deepEqual([view.isRecent, view.isCutOff], [false, false]);
  });
});
