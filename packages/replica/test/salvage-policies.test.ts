import assert from 'node:assert/strict';
import { sinceVersion } from '@holdfast/protocol';
import type { Request } from '../../sessions/test/harness.ts';
import { remove, set, setPolicy } from '../../sessions/test/policy-harness.ts';
import { salvageSurvivor } from '../src/index.ts';
import { directoryWith, overwriteBlocks, overwriteText, record, useDirectories } from './stored-directories.ts';

/** Lets the log be trimmed, so that it cannot rebuild the state. */
const padding = [0, 1].map(() => Array.from({ length: 40 }, (_, i) => set(`${i}`.padEnd(200, '.'))));

describe('salvaging a data directory with a policy', () => {
  useDirectories();

  const directory = (checkpoint: Request[], tail: Request[]) =>
    directoryWith([[setPolicy()], checkpoint, ...padding], tail, undefined, false, sinceVersion.policies);

  it('does not replay a dropped write after the tombstone is lost', async () => {
    const { ports } = await directory([set('s:logged-out'), remove('s:logged-out')], [set('s:logged-out'), set('new')]);
    await overwriteText(ports, 's:logged-out');
    const { machine, close } = await salvageSurvivor(ports, record);
    assert.deepEqual([machine.get('s:logged-out'), machine.get('new')?.id], [undefined, 'new']);
    await close();
  });

  it('does not replay the SET of a lost session, which would lack the user and escape its logout', async () => {
    const logins = Array.from({ length: 7 }, (_, i) => set(`s:lost${i}`, { user: 'ann' }));
    const { ports } = await directory(logins, [set('s:lost1'), { type: 'delete-by-user', user: 'ann' }, set('new')]);
    // A segment's directory begins with its number of rows. Without it, nothing tells which IDs are lost.
    const isOfSegment = (block: Buffer) => block.includes('s:lost') || block.readUInt32BE() === logins.length;
    await overwriteBlocks(ports, (blocks) => blocks.filter(({ value }) => isOfSegment(Buffer.from(value))));
    const { machine, close } = await salvageSurvivor(ports, record);
    assert.deepEqual([machine.get('s:lost1'), machine.get('new')?.id], [undefined, 'new']);
    await close();
  });
});
