/** The sessions that the tests of a salvage store. */
import assert from 'node:assert/strict';
import { type Command, decodeValue, encodeValue } from '@holdfast/protocol';
import { store } from '../../sessions/test/harness.ts';
import type { Survivor } from '../src/index.ts';

export const SESSIONS = 600;
export const ids = Array.from({ length: SESSIONS }, (_, i) => `session:${i}`);
const textFor = (id: string, version = 0) => `${id} ${version} `.padEnd(id.endsWith('7') ? 2_000 : 200, '.');
export const write = (id: string, version = 0): Command =>
  store(id, { data: encodeValue(textFor(id, version)), user: `u${id.at(-2)}` });
/** Lets the log be trimmed, so that it cannot rebuild the state. */
export const padding: Command[][] = [0, 1].map(() => ids.slice(0, 40).map((id) => write(id)));

export function assertReported({ losses, machine }: Survivor, wanted: readonly string[], version = 0): string[] {
  const missing = wanted.filter((id) => machine.get(id) === undefined);
  const named = losses.sessions.map(({ id }) => id);
  assert.deepEqual(
    named.filter((id) => machine.get(id) !== undefined),
    [],
  );
  assert.ok(missing.filter((id) => !named.includes(id)).length <= losses.unidentifiedSessions);
  for (const id of wanted) {
    const found = machine.get(id);
    if (found !== undefined) assert.equal(decodeValue(found.data), textFor(id, version));
  }
  return missing;
}
