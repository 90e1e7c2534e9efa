/** Programs that were written against a release keep working: see docs/reference/compatibility.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Offer } from '../src/promises/offer.ts';
import { readRecords } from '../src/promises/records.ts';

const root = new URL('../../', import.meta.url);

describe('the promises of earlier releases', () => {
  const records = readRecords();

  it('are recorded in every category, and up to this release', () => {
    const categories = new Set(records.get('0.4.0')?.map((line) => line.split(' ')[0]));
    assert.equal([...categories].join(' '), 'command exit export flag http json metric protocol redis variable');
    const { version } = JSON.parse(readFileSync(new URL('package.json', root), 'utf8'));
    assert.ok(records.has(version), 'run: npm run record-promises');
  });

  it('count a missing field as broken, unless the list or object that would hold it is empty', () => {
    const offer = new Offer();
    offer.addFields('status', { nodes: [{ name: 'n1' }], findings: [], leader: null });
    const promised = ['nodes[].name', 'nodes[].role', 'findings[].code', 'leader.name', 'leaderId', 'term'];
    assert.deepEqual(
      promised.filter((field) => offer.lacks(`status.${field}`)),
      ['nodes[].role', 'leaderId', 'term'],
    );
  });
});
