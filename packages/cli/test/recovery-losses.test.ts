// Tier: short
import assert from 'node:assert/strict';
import { type Losses, noLosses } from '../../replica/src/recovery/losses.ts';
import { Output } from '../src/output.ts';
import { printLosses } from '../src/recovery-losses.ts';
import { FakeIo } from './fake-io.ts';

function linesOf(losses: Partial<Losses>): string[] {
  const lines: string[] = [];
  const output = Object.assign(new Output(new FakeIo(), false), { line: (line: string) => lines.push(line) });
  printLosses(output, { ...noLosses, ...losses });
  return lines.map((line) => line.replace(/\t| {2,}/, ' = '));
}

describe('the losses of a recovery', () => {
  it('are printed one per line, with control and invisible characters escaped', () => {
    const id = '\ufeffa\n\u001b[2J\u202e';
    const lines = linesOf({
      entries: { firstIndex: 7, lastIndex: 8, writes: [{ index: 7, operation: 'delete', ids: [id, 'b c'] }] },
      sessions: [{ id, problem: 'its record is damaged' }],
      unidentifiedSessions: 2,
      ranges: [{ records: 3, after: { shard: 1, id }, before: null }],
      uncertainWrites: [{ index: 5, operation: 'revoke-token', ids: [], token: 'web' }],
    });
    const quoted = String.raw`"\ufeffa\n\u001b[2J\u202e"`;
    assert.deepEqual(lines, [
      'dropped entries = 7 to 8',
      `dropped write = entry 7: delete ${quoted} "b c"`,
      'dropped sessions = 3 (2 with unknown IDs)',
      `dropped session = ${quoted}: its record is damaged`,
      `unreadable range = 3 records after ${quoted} in shard 1, before the end`,
      'uncertain write = entry 5: revoke-token "web"',
    ]);
  });

  it('warn if a merge may decline the newest backup', () => {
    assert.deepEqual(linesOf({}), ['dropped = nothing']);
    assert.match(linesOf({ backupsInDoubt: true }).join(), /^backups in doubt = restore --merge may decline/);
  });
});
