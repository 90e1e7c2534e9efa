// Tier: short
import assert from 'node:assert/strict';
import { ExitWith } from '../src/exit-codes.ts';
import { reportCheck } from '../src/migration/source-check.ts';
import { Output } from '../src/output.ts';
import { FakeIo } from './fake-io.ts';

describe('import --check --strict', () => {
  function report(...codes: string[]): void {
    const findings = codes.map((code) => ({ level: 'warning' as const, code, text: '', advice: '' }));
    const check = { address: 'redis:6379', uptimeMs: null, sampledKeys: 0, size: null, tombstones: null, findings };
    reportCheck(new Output(new FakeIo(), false), { ...check, ignoredCommands: ['COMMAND DOCS'] }, true);
  }

  it('passes a source whose warnings only name options to set', () => {
    assert.doesNotThrow(() => report('idle-timeout', 'client-certificates'));
    assert.throws(() => report('idle-timeout', 'scripts'), ExitWith);
  });
});
