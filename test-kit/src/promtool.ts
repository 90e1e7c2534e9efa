import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Part of Debian's package `prometheus`. */
export function hasPromtool(): boolean {
  return spawnSync('promtool', ['--version']).status === 0;
}

/** Returns promtool's output if it fails, and otherwise undefined. */
export function promtool(args: readonly string[], input = ''): string | undefined {
  const { status, stdout, stderr, error } = spawnSync('promtool', args, { input, encoding: 'utf8' });
  return status === 0 && stderr === '' ? undefined : `${error ?? ''}${stdout}${stderr}`;
}

/** Runs promtool on rules, or on a test of rules, given as a value instead of a file. */
export function promtoolRules(command: 'check' | 'test', document: object): string | undefined {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-rules-'));
  try {
    const file = join(directory, 'rules.yml');
    // JSON is YAML.
    writeFileSync(file, JSON.stringify(document));
    return promtool([command, 'rules', file]);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
