// Tier: short
import assert from 'node:assert/strict';
import type { ObservedPolicy } from '@holdfast/protocol';
import { judge, type NodeInfo } from '../src/index.ts';
import { atMs, clusterOf } from './clusters.ts';

const HOUR_MS = 3_600_000;

function checkOf(changes: Partial<ObservedPolicy>, info: NodeInfo = {}) {
  const counts = { droppedTotal: 7, skippedTotal: 0, lateDropAgeMs: null, repeatedDropAgeMs: null };
  const policy = { pattern: 'sess:*', db: 2, stayDeletedMs: HOUR_MS, ...counts, ...changes };
  const { checks } = judge({ ...clusterOf([{}, { info }]), policies: [policy] });
  const { summary, findings } = checks.find(({ name }) => name === 'policies') ?? assert.fail();
  return {
    summary,
    codes: findings.map(({ code }) => code),
    text: findings[0]?.text ?? '',
    command: findings[0]?.command,
  };
}

describe('the policies check', () => {
  it('counts dropped writes, which are no problem', () => {
    assert.deepEqual(checkOf({}), { summary: '1 set; 7 writes dropped', codes: [], text: '', command: undefined });
  });

  it('warns of a late drop while it is recent', () => {
    assert.deepEqual(checkOf({ lateDropAgeMs: 120_000 }).codes, ['policy-late-drops']);
    assert.deepEqual(checkOf({ lateDropAgeMs: HOUR_MS }).codes, []);
  });

  it("warns of repeated drops, with a remedy that keeps the policy's other options", () => {
    const { codes, command } = checkOf({ pattern: "it's:*", touchAfterMs: 300_000, repeatedDropAgeMs: 0 });
    assert.deepEqual(codes, ['policy-late-drops']);
    assert.equal(command, `holdfast policy set 'it'\\''s:*' --db 2 --stay-deleted 1s --touch-after 5m`);
    assert.match(checkOf({ pattern: '-*', repeatedDropAgeMs: 0 }).command ?? '', /--stay-deleted 1s -- '-\*'$/);
    assert.deepEqual(checkOf({ repeatedDropAgeMs: HOUR_MS }).codes, []);
  });

  it("advises removing a policy for oauth2-proxy's sessions, whatever its cookie is named", () => {
    for (const pattern of ['_oauth2_proxy-*[0-9a-f]', '_oauth2_proxy*', 'shop-*[0-9a-f]']) {
      const { codes, command } = checkOf({ pattern });
      assert.deepEqual([codes, command], [['policy-on-oauth2-proxy'], `holdfast policy remove '${pattern}' --db 2`]);
    }
    assert.deepEqual(checkOf({ pattern: '_oauth2_proxy*', stayDeletedMs: 1_000 }).codes, []);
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
