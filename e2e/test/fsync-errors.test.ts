import assert from 'node:assert/strict';
import { skip } from '../../test-kit/src/skip.ts';
import { fsyncError } from '../src/faults/disk-faults.ts';
import { runFaults } from '../src/faults/rounds.ts';

describe('a node whose fsyncs fail', () => {
  it('exits with 1, although stderr cannot be synced either', async function () {
    const missing = await fsyncError.missing?.();
    if (missing !== undefined) skip(this, `needs ${missing}`);
    // A small memory limit makes the node's worker thread load Koffi at startup.
    await assert.doesNotReject(runFaults({ flags: ['--max-memory', '768M'] }, 1, [fsyncError, 1]));
  });
});
