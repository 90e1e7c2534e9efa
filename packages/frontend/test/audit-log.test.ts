// Tier: short
import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { rootPrincipal } from '../src/principal.ts';
import { AuditLog } from '../src/requests/audit-log.ts';

describe('the audit log', () => {
  it('limits refusals by token and in total, counts the rest, and never limits actions', async () => {
    const clock = new ManualClock();
    const records: unknown[] = [];
    const audit = new AuditLog(clock, (_level, _message, fields) => records.push(fields?.count ?? fields?.token));
    for (let i = 0; i < 500; i += 1) audit.refusal('noisy', 'host', 'refused');
    audit.refusal('quiet', 'host', 'refused');
    assert.deepEqual(records, [...Array(10).fill('noisy'), 'quiet']);
    for (let i = 0; i < 499; i += 1) audit.refusal(`guess${i}`, 'host', 'refused');
    audit.action(rootPrincipal('host'), 'drain', 'ok');
    await clock.pass(10_000);
    audit.refusal('noisy', 'host', 'refused');
    assert.deepEqual(records.slice(100), ['root', 900, 'noisy']);
  });

  it('logs the first step of a deletion by filter, and then one in ten seconds for each token', async () => {
    const clock = new ManualClock();
    const tokens: unknown[] = [];
    const audit = new AuditLog(clock, (_level, _message, fields) => tokens.push(fields?.token));
    for (let second = 0; second < 15; second += 1) {
      audit.deletionByFilter(rootPrincipal('host'));
      if (second === 3) audit.deletionByFilter({ ...rootPrincipal('host'), name: 'web' });
      await clock.pass(1_000);
    }
    assert.deepEqual(tokens, ['root', 'web', 'root']);
  });
});
