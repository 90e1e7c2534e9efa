import assert from 'node:assert/strict';
import type { Driven } from './harness.ts';

/** For a node at version 3. */
export function switchToVersion4(node: Driven): void {
  node.done(1, { type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: 4 });
  node.done(1, { type: 'set-version', version: 4 });
  assert.equal(node.machine.version, 4);
}
