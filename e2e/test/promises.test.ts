/** Programs that were written against the last release keep working: see docs/reference/compatibility.md. */
import assert from 'node:assert/strict';
import { Offer } from '../src/promises/offer.ts';
import { readRecord } from '../src/promises/records.ts';

describe('the promises of the last release', () => {
  it('are recorded in every category', () => {
    const categories = [...new Set(readRecord().lines.map((line) => line.split(' ')[0]))];
    assert.equal(categories.join(' '), 'command exit export flag http integration json metric protocol redis variable');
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
