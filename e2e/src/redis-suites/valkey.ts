/** The units of Valkey's own test suite that ask for what Holdfast has. It is written in Tcl. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../adoption/run.ts';
import { listOf, type Suite } from './suite.ts';

const units = ['string', 'incr', 'hash', 'set'].map((unit) => `unit/type/${unit}`);
units.push(...['expire', 'keyspace', 'scan', 'multi', 'protocol', 'pubsub', 'quit'].map((unit) => `unit/${unit}`));

/** The scripting unit runs its tests twice under the same names, with FUNCTION and with EVAL. This copy keeps EVAL. */
function scriptingUnit(folder: string): string {
  const unit = 'tmp/scripting';
  const text = readFileSync(join(folder, 'tests/unit/scripting.tcl'), 'utf8');
  writeFileSync(join(folder, `tests/${unit}.tcl`), text.replace('is_eval {0 1}', 'is_eval {1}'));
  return unit;
}

export const valkey: Suite = {
  name: 'valkey',
  program: 'runtest',
  async run(folder, port) {
    const words = ['./runtest', '--host', '127.0.0.1', '--port', `${port}`, '--clients', '1', '--durable'];
    words.push(
      ...[...units, scriptingUnit(folder)].flatMap((unit) => ['--single', unit]),
      '--skipfile',
      listOf('valkey'),
    );
    // How values are laid out in memory, and what only servers have that the suite starts itself.
    words.push(
      '--ignore-encoding',
      '--ignore-digest',
      '--tags',
      '-needs:debug -needs:repl -needs:save -needs:config-maxmemory -large-memory',
    );
    const { code, stdout, stderr } = await run(words, folder, { isAllowedToFail: true });
    const said = (kind: string) => [...stdout.matchAll(new RegExp(`^\\S*\\[\\S*${kind}\\S*\\]: (.*)`, 'gm'))];
    const failed = [...said('err'), ...said('exception')].map(([, test = '']) => test);
    if (code !== 0 && failed.length === 0) failed.push(`${stdout.slice(-1_000)}${stderr}`);
    return { passed: said('ok').length, failed, leftOut: said('skip').length, skipped: said('ignore').length };
  },
};
