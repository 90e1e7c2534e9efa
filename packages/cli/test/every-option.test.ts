/** Properties over the table that generates the reference of flags, so that they cover a new flag by themselves. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { Option } from 'commander';
import { commandTable } from '../src/command-table.ts';
import { variableOf } from '../src/option-variables.ts';
import { FakeIo } from './fake-io.ts';
import { leavesOf, type Parsed, parse, samplesOf } from './parsed-command.ts';

interface Subject {
  readonly command: string;
  readonly option: Option;
  readonly flag: string;
  /** Adds the arguments and flags that the command requires. */
  readonly run: (words: readonly string[], env?: FakeIo['env']) => Promise<Parsed>;
}

const subjects: Subject[] = [];
const takesValue = ({ option }: Subject): boolean => option.required;
const isSetting = ({ command }: Subject): boolean => command === 'start' || command === 'proxy';
const isList = ({ option }: Subject): boolean => /repeatable|,\.\.\./.test(option.flags + option.description);
const hasVariable = (subject: Subject): boolean =>
  isSetting(subject) || subject.option.description.includes(variableOf(subject.option));
const isDestructive = ({ command }: Subject): boolean =>
  /^(delete|take|txn|restore|import|export|(quota |policy )?remove|replace|token revoke|drain)$/.test(command);

function property(
  title: string,
  applies: (subject: Subject) => boolean,
  holds: (subject: Subject) => Promise<boolean>,
): void {
  it(title, async () => {
    const failed: string[] = [];
    assert.ok(subjects.some(applies));
    for (const subject of subjects.filter(applies))
      if (!(await holds(subject))) failed.push(`${subject.command} ${subject.flag}`);
    assert.equal(failed.length, 0, `fails for ${failed.length}: ${failed.join(', ')}`);
  });
}

function haveSameEffect(left: Parsed, right: Parsed): boolean {
  return left.options !== undefined && left.messages === '' && isDeepStrictEqual(left, right);
}

describe('every option', () => {
  before(async () => {
    for (const { load } of commandTable)
      for (const [path, { options, registeredArguments }] of leavesOf(await load(new FakeIo())))
        for (const option of options.filter(({ hidden }) => !hidden)) {
          const args = registeredArguments.filter(({ required }) => required).map((arg) => arg.argChoices?.[0] ?? 'x');
          const others = options.filter((other) => other.mandatory && other !== option);
          const line = [...path, ...args, ...others.map((other) => `${other.long}=${samplesOf(other)[0]}`)];
          const run: Subject['run'] = (words, env = {}) => parse([...line, ...words], { env });
          subjects.push({ command: path.join(' '), option, flag: `${option.long}`, run });
        }
  });

  property('is accepted in silence when it is given once', takesValue, async ({ option, flag, run }) => {
    const [value] = samplesOf(option);
    return haveSameEffect(await run([flag, value]), await run([`${flag}=${value}`]));
  });

  property('collects its values if it is a list, and otherwise names a repetition', takesValue, async (subject) => {
    const { option, flag, run } = subject;
    const [first, second] = samplesOf(option);
    const { options, messages } = await run([flag, first, flag, second]);
    const value = options?.[option.attributeName()];
    if (isList(subject) && !isDestructive(subject))
      return Array.isArray(value) && value.length === 2 && messages === '';
    if (options === undefined) return subject.command === 'delete' && messages.includes(`${flag} is given twice`);
    return (
      messages.includes(`${flag} is given 2 times`) && isDeepStrictEqual(options, (await run([flag, second])).options)
    );
  });

  property('is named when it is empty', takesValue, async ({ flag, run }) =>
    (await run([flag, ''])).messages.includes(flag),
  );

  property(
    'is refused when it is misspelled',
    ({ option }) => !option.mandatory,
    async ({ flag, run }) => {
      const { options, messages } = await run([`${flag}x`]);
      return options === undefined && messages.includes(`${flag}x`);
    },
  );

  property('of a node or proxy has the same effect as a variable, lists included', isSetting, async (subject) => {
    const { option, flag, run } = subject;
    if (!option.required) return haveSameEffect(await run([flag]), await run([], { [variableOf(option)]: 'true' }));
    const values = samplesOf(option).slice(0, isList(subject) ? 2 : 1);
    return haveSameEffect(
      await run(values.flatMap((value) => [flag, value])),
      await run([], { [variableOf(option)]: values.join(', ') }),
    );
  });

  property('has its variable named when that is empty', hasVariable, async ({ option, run }) => {
    const { options, messages } = await run([], { [variableOf(option)]: '' });
    return options !== undefined && messages.includes(`${variableOf(option)} is empty`);
  });

  property('has its variable named when that is misspelled', hasVariable, async ({ option, run }) => {
    const variable = variableOf(option);
    const typos = [`${variable}S`, variable.toLowerCase(), variable.replace('_', ''), variable.replace('FAST', 'FSAT')];
    const { options, messages } = await run([], Object.fromEntries(typos.map((typo) => [typo, '1'])));
    return options !== undefined && typos.every((typo) => messages.includes(`${typo} is not a known setting`));
  });
});

describe('a repeated option', () => {
  it('adds nodes, of which the last is tried first, except to a command that deletes', async () => {
    const io = new FakeIo();
    for (const command of ['touch', 'delete']) await io.run(`${command} s --node a:1,b:1 --node c:1`);
    assert.deepEqual(
      io.connections.map(({ nodes }) => nodes),
      [['c:1', 'a:1', 'b:1'], ['c:1']],
    );
  });

  it('overrides a --node that is no address, with a warning', async () => {
    for (const earlier of ['', 'n1']) {
      const [io, flags] = [new FakeIo(), ['--node', earlier, '--node', 'c:1']];
      const { stderr } = await io.run(['touch', 's', ...flags]);
      const { options, messages } = await parse(['proxy', ...flags]);
      assert.deepEqual([io.connections[0]?.nodes, options?.node], [['c:1'], ['c:1']]);
      for (const text of [stderr, messages]) assert.match(text, /--node .* is not an address, and is ignored/);
    }
    for (const command of ['touch s', 'proxy'])
      assert.equal((await new FakeIo().run(`${command} --node c:1 --node n1`)).exitCode, 2);
  });

  it('is reported as JSON with --json, unless the command fails', async () => {
    const { messages } = await parse('export --json --prefix a --prefix b'.split(' '));
    assert.deepEqual(JSON.parse(messages), {
      warnings: ['--prefix is given 2 times, and only its last value is used'],
    });
    const { stderr } = await new FakeIo().run('export --json --prefix a --prefix b --follow');
    assert.equal(JSON.parse(stderr).error.code, 'VALIDATION');
  });
});

describe('the variables of a container', () => {
  it("cause no warning if they are the image's, or a node's that a client command inherits", async () => {
    const env = { HOLDFAST_DATA: '/var/lib/holdfast', HOLDFAST_LISTEN: '[::]:7400' };
    assert.equal((await parse(['proxy'], { env })).messages, '');
    const ofNode = subjects.filter(isSetting).map(({ option }) => [variableOf(option), 'x']);
    const inherited = { ...Object.fromEntries(ofNode), HOLDFAST_NAME: 'n1', HOLDFAST_NODE: undefined };
    assert.equal((await parse(['status'], { env: inherited })).messages, '');
  });

  it('are named if they have kept a comment or quotes from their file', async () => {
    for (const name of ['n1 # first', '"n1"'])
      assert.match((await parse(['start'], { env: { HOLDFAST_NAME: name } })).messages, /HOLDFAST_NAME has a comment/);
  });
});
