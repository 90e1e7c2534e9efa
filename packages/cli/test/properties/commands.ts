/** Every command of the command table, and a node against which each can succeed. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { useRealNodes } from '../../../../test-kit/src/real-nodes.ts';
import { commandTable } from '../../src/command-table.ts';
import { connectClient } from '../../src/connect.ts';
import { FakeIo } from '../fake-io.ts';

const ANY_PORT = '127.0.0.1:0';

function leavesOf(command: Command, name = command.name()): [string, Command][] {
  if (command.commands.length === 0) return [[name, command]];
  return command.commands.flatMap((each) => leavesOf(each, `${name} ${each.name()}`));
}

/** By full name, such as `backup create`. */
export const commands: ReadonlyMap<string, Command> = new Map(
  (await Promise.all(commandTable.map(({ load }) => load(new FakeIo())))).flatMap((command) => leavesOf(command)),
);

export function takes(name: string, flag: string): boolean {
  return commands.get(name)?.options.some(({ long }) => long === flag) === true;
}

export function connectedIo(): FakeIo {
  return Object.assign(new FakeIo(), { connect: connectClient });
}

/** Gives the suite an encrypted node, a backup of it, and the directory `stopped` of another node. */
export function useSamples() {
  const nodes = useRealNodes({ listen: ANY_PORT }, 'suite');
  const at = (name: string): string => join(nodes.directory, name);
  const address = (): string => nodes.running.get('running')?.address ?? assert.fail();
  let count = 0;

  async function succeed(...words: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await connectedIo().run([...words, '--node', address(), '--timeout', '1m']);
    assert.equal(exitCode, 0, stderr);
    return stdout;
  }

  before(async () => {
    for (const name of ['keys', 'other-keys'])
      writeFileSync(at(name), `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
    writeFileSync(at('txn'), '{\n"then": [{ "type": "store", "id": "t", "data": 1 }]\n}\n');
    for (const name of ['stopped', 'running'])
      await nodes.start(name, { name, encryptionKeyFile: at('keys'), token: randomBytes(32), auth: 'remote' });
    await nodes.stop('stopped');
    await succeed('store', 'first', '1');
    await succeed('backup', 'create', at('backup'), '--encryption-key-file', at('keys'));
  });

  /** A valid command line. Its arguments derive from their names, unless they are listed here. */
  async function lineOf(name: string, overrides: Readonly<Record<string, string>> = {}): Promise<string[]> {
    const fresh = `sample${++count}`;
    const names = commands.get(name)?.registeredArguments.map((argument) => argument.name()) ?? [];
    if (names.includes('id')) await succeed('store', fresh, '{"n":1}');
    if (name === 'token revoke') await succeed('token', 'create', fresh, '--role', 'app');
    if (name === 'set-user') await succeed('policy', 'set', fresh);
    if (name === 'policy remove') await succeed('policy', 'set', `${fresh}:*`);
    const byName: Record<string, string> = {
      value: '1',
      fields: '{"n":2}',
      'new-id': `${fresh}b`,
      dir: at('backup'),
      file: at(fresh),
      shell: 'bash',
    };
    const byCommand: Record<string, string[]> = {
      start: ['--data', at(fresh), '--listen', ANY_PORT, '--redis', ANY_PORT, '--http', ANY_PORT],
      proxy: ['--redis', ANY_PORT],
      save: [fresh, '{"n":2}', '--base-revision', '1'],
      watch: ['--from-revision', '1'],
      history: ['--user', 'ann'],
      'backup create': [at(fresh)],
      'backup report': ['--forget'],
      restore: [at('backup'), '--merge'],
      recover: ['--dry-run'],
      import: ['redis://127.0.0.1:1'],
      export: [],
      drain: ['running'],
      'token create': ['web', '--role', 'app'],
      'quota set': ['--prefix', 'shop:', '--max-sessions', '5'],
      'quota remove': ['--prefix', 'shop:'],
      'policy set': ['sess:*'],
      'policy remove': [`${fresh}:*`],
      'key add': [at('other-keys')],
    };
    const isOffline = name !== 'start' && !takes(name, '--node');
    const flags = {
      '--node': address(),
      '--timeout': '1m',
      '--encryption-key-file': at('keys'),
      '--file': at('txn'),
      ...(isOffline && { '--data': at('stopped') }),
      ...overrides,
    };
    return [
      ...name.split(' '),
      ...(byCommand[name] ?? names.map((argument) => byName[argument] ?? fresh)),
      ...Object.entries(flags).flatMap((pair) => (takes(name, pair[0]) ? pair : [])),
    ];
  }

  return { nodes, at, succeed, lineOf };
}
