/** The steps of "How to add an operation" in HACKING.md that the compiler cannot ask for. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import fc from 'fast-check';
import { commandTable } from '../../packages/cli/src/command-table.ts';
import { Operations } from '../../packages/client/src/operations/operations.ts';
import {
  type ClientCommand,
  definitionOfCode,
  isProxyRequest,
  MACHINE_VERSION_MAX,
  sinceVersion,
  txnShapes,
} from '../../packages/protocol/src/index.ts';
import { writes } from '../../packages/protocol/src/operations/table.ts';
import { command } from '../../packages/protocol/test/arbitraries.ts';
import { commandOf } from '../../packages/redis/src/commands/table.ts';
import { profileOf } from '../../packages/simulation/src/faults/profile.ts';
import { Write } from '../../packages/simulation/src/model/session-writes.ts';
import { World } from '../../packages/simulation/src/world/world.ts';

const packages = new URL('../../packages/', import.meta.url);
const codeRanges: Record<string, readonly number[]> = { write: [1, 63], query: [64, 127], 'system write': [128, 255] };
const sessionWrites = writes
  .filter((write) => ['named', 'user'].includes(write.keys) && !isProxyRequest(write))
  .map(({ type }) => type);
/** Writes that users reach through a method or command of another name. */
const exposedAs: Record<string, { readonly method: string; readonly command: string }> = {
  'delete-by-user': { method: 'deleteByUser', command: 'delete' },
  'delete-unchanged': { method: 'deleteMatching', command: 'delete' },
  'revoke-sessions': { method: 'deleteMatching', command: 'delete' },
  'load-members': { method: 'execute', command: 'import' },
};
/** Writes that users reach only through a Redis command. */
const redisCommands: Record<string, string> = { 'revoke-keys': 'session.deluser', 'set-tags': 'session.check' };
const nativeWrites = sessionWrites.filter((type) => !(type in redisCommands));

describe('every operation', () => {
  it('is registered under a code of its own', async () => {
    const directory = new URL('protocol/src/operations/', packages);
    for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.ts'),
    )) {
      for (const definition of Object.values(await import(new URL(file, directory).href)).flat()) {
        const { kind, type, code } = Object(definition);
        const [min, max] = codeRanges[kind] ?? [];
        if (min === undefined || max === undefined) continue;
        assert.ok(code >= min && code <= max, `give ${type} a code from ${min} to ${max}`);
        const registered = definitionOfCode(code) ?? assert.fail(`add ${type} to txn-parts.ts or table.ts`);
        assert.equal(registered.type, type, `${type} and ${registered.type} share code ${code}`);
      }
    }
  });

  it('has a state machine version that this release can run', () => {
    assert.equal(Math.max(...Object.values(sinceVersion)), MACHINE_VERSION_MAX, 'update MACHINE_VERSION_MAX');
  });
});

describe('every write to sessions', () => {
  it('has a method of the client', () => {
    for (const type of nativeWrites) {
      const method = exposedAs[type]?.method ?? type.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
      assert.ok(method in Operations.prototype, `add ${method} to packages/client/src/operations/operations.ts`);
    }
  });

  it('has a command', () => {
    const names = commandTable.map(({ name }) => name);
    for (const type of nativeWrites)
      assert.ok(names.includes(exposedAs[type]?.command ?? type), `add ${type} to packages/cli/src/command-table.ts`);
    for (const name of Object.values(redisCommands)) assert.equal(commandOf(Buffer.from(name))?.access, 'write');
  });

  it('is in the help of txn, if transactions may contain it', () => {
    const source = readFileSync(new URL('cli/src/commands/txn.ts', packages), 'utf8');
    for (const type of Object.keys(txnShapes))
      assert.ok(source.includes(`{"type": "${type}"`), `add ${type} to the help in packages/cli/src/commands/txn.ts`);
  });

  it("is generated for encoding round trips, and known to the simulator's model", () => {
    const samples = fc.sample(command, { seed: 1, numRuns: 400 });
    const state = new World(1, profileOf(1), undefined).model.history.at();
    for (const type of sessionWrites) {
      const sample = samples.find((each) => each.type === type);
      assert.ok(sample, `add ${type} to packages/protocol/test/arbitraries.ts`);
      assert.ok(
        new Write(state, 1).run(sample as ClientCommand),
        `add ${type} to packages/simulation/src/model/session-writes.ts`,
      );
    }
  });
});
