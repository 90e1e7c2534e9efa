import assert from 'node:assert/strict';
import { Output } from '../src/output.ts';
import { printLosses } from '../src/recovery-losses.ts';
import { FakeIo } from './fake-io.ts';

describe('the losses of a recovery', () => {
  it('are printed one a line, with control and invisible characters escaped', () => {
    const lines: string[] = [];
    const output = Object.assign(new Output(new FakeIo(), false), { line: (line: string) => lines.push(line) });
    const id = '\ufeffa\n\u001b[2J\u202e';
    printLosses(output, {
      entries: { firstIndex: 7, lastIndex: 8, writes: [{ index: 7, operation: 'delete', ids: [id, 'b c'] }] },
      logProblem: null,
      sessions: [{ id, problem: 'its record is damaged' }],
      unidentifiedSessions: 2,
      ranges: [{ records: 3, after: { shard: 1, id }, before: null }],
      uncertainWrites: [{ index: 5, operation: 'revoke-token', ids: [], token: 'web' }],
      tombstones: 0,
      systemRecords: 0,
      unfinishedRestore: false,
      lostRestore: false,
    });
    const quoted = String.raw`"\ufeffa\n\u001b[2J\u202e"`;
    assert.deepEqual(
      lines.map((line) => line.replace(/\t| {2,}/, ' = ')),
      [
        'dropped entries = 7 to 8',
        `dropped write = entry 7: delete ${quoted} "b c"`,
        'dropped sessions = 3 (2 with unknown IDs)',
        `dropped session = ${quoted}: its record is damaged`,
        `unreadable range = 3 records after ${quoted} in shard 1, before the end`,
        'uncertain write = entry 5: revoke-token "web"',
      ],
    );
  });
});
