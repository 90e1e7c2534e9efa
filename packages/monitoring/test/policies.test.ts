// Tier: short
import assert from 'node:assert/strict';
import type { PolicyInfo } from '@holdfast/protocol';
import { judge, type NodeInfo } from '../src/index.ts';
import { atMs, clusterOf } from './clusters.ts';

const HOUR_MS = 3_600_000;

function checkOf(changes: Partial<PolicyInfo>, info: NodeInfo = {}) {
  const policy = { pattern: 'sess:*', db: 2, stayDeletedMs: HOUR_MS, droppedTotal: 7, lateDropAgeMs: null, ...changes };
  const { checks } = judge({ ...clusterOf([{}, { info }]), policies: [policy] });
  const { summary, findings } = checks.find(({ name }) => name === 'policies') ?? assert.fail();
  return { summary, codes: findings.map(({ code }) => code), text: findings[0]?.text ?? '' };
}

describe('the policies check', () => {
  it('counts dropped writes, which are no problem', () => {
    assert.deepEqual(checkOf({}), { summary: '1 set; 7 writes dropped', codes: [], text: '' });
  });

  it('warns of a late drop while it is recent', () => {
    assert.deepEqual(checkOf({ lateDropAgeMs: 120_000 }).codes, ['policy-late-drops']);
    assert.deepEqual(checkOf({ lateDropAgeMs: HOUR_MS }).codes, []);
  });

  it("warns if the policy's database is a cache on any node", () => {
    assert.match(checkOf({}, { redisCaches: '1:1000:,2:1000:' }).text, /in database 2 .* is a cache on n2\./);
    assert.deepEqual(checkOf({}, { redisCaches: '12:2:' }).codes, []);
  });

  it("warns of a tombstone cutoff within the policy's time", () => {
    assert.deepEqual(checkOf({}, { tombstoneCutoffMs: atMs - HOUR_MS + 1 }).codes, ['policy-cut-short']);
    assert.deepEqual(checkOf({}, { tombstoneCutoffMs: atMs - HOUR_MS }).codes, []);
  });
});
