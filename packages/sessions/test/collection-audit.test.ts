// Tier: short
import assert from 'node:assert/strict';
import { CollectionAudit } from '../src/collections/collection-audit.ts';

describe('the audit of collections', () => {
  it('reports a malformed record instead of throwing, because a snapshot is verified only at its end', () => {
    for (const sizeBytes of [12, 40]) {
      const audit = new CollectionAudit();
      audit.add({ id: 'key', collectionBytes: 100, data: new Uint8Array(sizeBytes).fill(200) });
      assert.match(audit.problem() ?? '', /^a collection is malformed: /);
    }
  });
});
