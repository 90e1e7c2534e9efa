import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { commandExamples } from '../src/command-examples.ts';
import { commandTable } from '../src/command-table.ts';
import { FakeIo } from './fake-io.ts';
import { leavesOf, parse } from './parsed-command.ts';

/** The arguments that a shell passes to `holdfast` for each line. Redirections and chained commands are left out. */
function argumentsOf(lines: readonly string[]): string[][] {
  const commands = lines.map((line) => line.replace(/ (>>?|&&) .*/, ''));
  const script = ['holdfast() { printf "%s\\t" "$@"; echo; }', ...commands].join('\n');
  const output = execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
  return output.split('\t\n', lines.length).map((line) => line.split('\t'));
}

async function pathsOf({ name, load }: (typeof commandTable)[number]): Promise<Set<string>> {
  return new Set([name, ...leavesOf(await load(new FakeIo())).map(([words]) => words.join(' '))]);
}

describe('the examples in --help', () => {
  for (const entry of commandTable) {
    it(`exist for ${entry.name}, and parse without a warning`, async () => {
      for (const path of await pathsOf(entry)) {
        const { stdout } = await new FakeIo().run(`${path} --help`);
        const [, examples = '', ...others] = stdout.split(/^Examples?:$/m);
        assert.deepEqual(others, [], `${path} has one list of examples`);
        const lines = examples.match(/^ {2}holdfast .*/gm) ?? assert.fail(`add "${path}" to command-examples.ts`);
        for (const words of argumentsOf(lines)) {
          assert.ok(`${words.join(' ')} `.startsWith(`${path} `), `${words.join(' ')} is an example of ${path}`);
          const { options, messages } = await parse(words);
          assert.deepEqual([options !== undefined, messages], [true, ''], words.join(' '));
        }
      }
    });
  }

  it('belong to commands that exist', async () => {
    const paths = (await Promise.all(commandTable.map(pathsOf))).flatMap((ofCommand) => [...ofCommand]);
    assert.deepEqual(
      Object.keys(commandExamples).filter((path) => !paths.includes(path)),
      [],
    );
  });
});
