// Tier: short
import assert from 'node:assert/strict';
import { localPrincipal } from '@holdfast/frontend';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ProxySettingsReports } from '../src/proxies/proxy-settings.ts';

describe("the reports on proxies' settings", () => {
  it('are limited in number and length, and expire', async () => {
    const clock = new ManualClock();
    const reports = new ProxySettingsReports(clock);
    const problems = Array.from({ length: 15 }, (_, at) => `${at}`.padEnd(1_000, 'x'));
    for (const address of ['a:1', 'b:1']) reports.set({ principal: localPrincipal(address) }, problems);
    assert.deepEqual(
      reports.current.map(({ length }) => length),
      Array(20).fill(252),
    );
    await clock.pass(5_000);
    assert.deepEqual(reports.current, []);
  });
});
