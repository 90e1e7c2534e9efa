// Tier: short
/** Tables of the manual hold exactly what the program has: no alert or code is missing there, and none is left over. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { exitCodeByFailure, exitCodes } from '../../packages/cli/src/exit-codes.ts';
import { nodeMetrics } from '../../packages/http/src/metrics/node-metrics.ts';
import { asRequestError } from '../../packages/node/src/start/start-failure.ts';
import { type FailureCode, RequestError, retryRules } from '../../packages/protocol/src/index.ts';
import { StorageError, type StorageFailure, type StorageFailureCode } from '../../packages/storage/src/errors.ts';

/** Rows of the first table behind a line, as cells without their marks. */
function tableBehind(page: string, line: string): string[][] {
  const text = readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8');
  const begin = text.indexOf(`\n${line}`);
  assert.ok(begin >= 0, `${page} has no line ${line}`);
  const [table = ''] = /^\|.*\n(?:\|.*\n)+/m.exec(text.slice(begin)) ?? [];
  const rows = table.trimEnd().split('\n').slice(2);
  return rows.map((row) =>
    row
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.replaceAll('`', '').trim()),
  );
}

describe('the tables of the manual', () => {
  it('have every alert, and no other', () => {
    const rules = readFileSync(new URL('../../deploy/prometheus/alerts.yml', import.meta.url), 'utf8');
    const alerts = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name]) => name);
    const told = tableBehind('reference/health.md', '## Alerts').map(([name]) => name);
    assert.deepEqual(told, alerts);
  });

  it('name only metrics that exist', () => {
    const names = new Set(nodeMetrics.map(({ name }) => name));
    const told = tableBehind('operating/monitoring.md', '## Metrics').map(([name = '']) => name);
    assert.deepEqual(
      told.filter((name) => !names.has(name)),
      [],
    );
  });

  it('have every exit code, and no other', () => {
    const told = tableBehind('reference/errors.md', '## Exit codes').map(([code]) => Number(code));
    assert.deepEqual(told, Object.values(exitCodes));
  });

  it('have every code of a request, with its exit code and retry rule', () => {
    const told = tableBehind('reference/errors.md', '## Requests').map((cells) => cells.slice(0, 4));
    const codes = Object.keys(exitCodeByFailure) as FailureCode[];
    const known = codes.map((code) => [
      code,
      String(exitCodeByFailure[code]),
      retryRules[code].applied,
      retryRules[code].retry,
    ]);
    assert.deepEqual(told.sort(), known.sort());
  });

  it('have every storage error code, with the code that a start reports for it', () => {
    // A record, so that a new code does not compile until it stands here.
    const codes: Record<StorageFailureCode, true> = {
      LOG_DAMAGED: true,
      LOG_FAILED: true,
      LOG_OVERLOADED: true,
      LOG_CLOSED: true,
      LOG_MISSING: true,
      LOG_SHORT: true,
      LOG_EXISTS: true,
      NO_SPACE: true,
      WRONG_CLUSTER: true,
      WRONG_NODE: true,
      NEWER_VERSION: true,
      ENGINE_DAMAGED: true,
      ENGINE_FAILED: true,
      ENGINE_FULL: true,
      ENGINE_LOCKED: true,
      NOT_SUPPORTED: true,
      SNAPSHOT_DAMAGED: true,
      SNAPSHOT_MISSING: true,
      DIRECTORY_LOCKED: true,
      DIRECTORY_UNUSABLE: true,
      KEY_FILE_UNUSABLE: true,
      KEY_MISSING: true,
      NOT_SEALED: true,
      BACKUP_DAMAGED: true,
      IO: true,
    };
    const told = tableBehind('reference/errors.md', '## Storage').map((cells) => cells.slice(0, 2));
    const known = Object.keys(codes).map((code) => [code, reportedAs(code as StorageFailureCode)]);
    assert.deepEqual(told.sort(), known.sort());
  });
});

/** What a user sees of a failure of storage. A damaged backup keeps its code: no node starts from one. */
function reportedAs(code: StorageFailureCode): string {
  if (code === 'BACKUP_DAMAGED') return code;
  const failure = { code, givenKeyIds: [], hint: 'a hint' } as unknown as StorageFailure;
  const error = asRequestError(new StorageError(failure));
  assert.ok(error instanceof RequestError);
  return error.code;
}
