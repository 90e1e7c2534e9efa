// Tier: short
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { aliasOf, asTyped, shellWord } from '../src/command-name.ts';

describe('a command in a message', () => {
  const inClone = '/home/ann/holdfast/packages/cli/bin/holdfast.js';
  const inWindowsClone = 'C:\\holdfast\\packages\\cli\\bin\\holdfast.js';
  const inProject = '/srv/shop/node_modules/.bin/holdfast';
  const inSystem = '/usr/lib/holdfast/dist/command/holdfast.js';

  for (const [how, script, program, name] of [
    ['npm start', 'node scripts/run.mjs packages/cli/bin/holdfast.js dev', inClone, 'holdfast'],
    ['npm start on Windows', 'node packages/cli/bin/holdfast.js dev', inWindowsClone, 'npx holdfast'],
    ['npx', '"holdfast"', inProject, 'npx holdfast'],
    ['a system package', undefined, inSystem, 'holdfast'],
    ['a system package in an npm script', 'holdfast dev', inSystem, 'holdfast'],
    ['a global installation', undefined, '/usr/lib/node_modules/holdfast/dist/command/holdfast.js', 'holdfast'],
    ['another program that npm runs', 'mocha', inClone, 'holdfast'],
  ] as const) {
    it(`is ${name} after ${how}`, () => {
      const message = (command: string): string => `see ${command} status; /var/lib/holdfast is ${command} --help`;
      assert.equal(asTyped(message('holdfast'), { npm_lifecycle_script: script }, program), message(name));
    });
  }

  it('gets its name from an alias in a clone, whatever its path', () => {
    const program = `/tmp/Ann's $HOME (1)/packages/cli/bin/holdfast.js`;
    const script = `node() { printf '%s|' "$@"; }\n${aliasOf(program)}\nholdfast status`;
    assert.equal(execFileSync('sh', { input: script, encoding: 'utf8' }), `${program}|status|`);
    for (const other of [inWindowsClone, inProject, inSystem]) assert.equal(aliasOf(other), undefined);
  });

  it('quotes a path so that a shell reads it unchanged', () => {
    const path = `/tmp/Ann's $HOME (1)/"*"`;
    assert.equal(execFileSync('sh', ['-c', `printf %s ${shellWord(path)}`], { encoding: 'utf8' }), path);
  });
});
