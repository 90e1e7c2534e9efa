import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { modules } from '../src/mutation/modules.ts';
import { drawMutants, mutate } from '../src/mutation/mutant.ts';
import { MutantSwitch } from '../src/mutation/mutant-switch.ts';
import { TestProcess } from '../src/mutation/test-process.ts';
import { TestSuite } from '../src/mutation/test-suite.ts';

const root = new URL('../../../', import.meta.url);
const file = 'packages/raft/src/quorum.ts';
const source = readFileSync(new URL(file, root), 'utf8');

describe('mutants', () => {
  it('change operators, conditions and statements, but no types, text or module constants', () => {
    const text = "const a = 1 + 2; function f(b: Set<true>) { if (b && c < 1) g('d < e'); return Math.min(h ?? 0); }";
    assert.deepEqual(
      mutate(file, text).mutants.map(({ replacement }) => replacement),
      ['true', 'false', 'true', 'true', 'c <= 1', 'c >= 1', 'void 0', 'Math.max(h ?? 0)', 'h', '0'],
    );
  });

  it('are switched on one at a time, and are reached only where they could matter', () => {
    const { code, mutants } = mutate(file, '(a) => (a ? a + 2 : a * 2)');
    const run = (mutantSwitch: MutantSwitch) => new Function('mutantSwitch', `return ${code}`)(mutantSwitch)(true);
    assert.deepEqual(
      mutants.map(({ id }) => run(new MutantSwitch(id))),
      [3, 2, -1, 3],
    );
    const coverage = new MutantSwitch();
    assert.deepEqual(
      [run(coverage), mutants.map(({ id }) => coverage.reached.has(id))],
      [3, [false, true, true, false]],
    );
    assert.throws(() => run(new MutantSwitch('other', 1)), /endless loop/);
  });

  it('are drawn by the seed, wherever their lines have moved', () => {
    const draw = (seed: number, text = source) => drawMutants(mutate(file, text).mutants, 5, seed).map(({ id }) => id);
    assert.deepEqual(draw(1), draw(1, `// A new line.\n${source}`));
    assert.notDeepEqual(draw(1), draw(2));
  });

  it('come from files that exist', () => {
    const files = Object.values(modules).flatMap(({ sources, tests }) => [...sources, ...tests]);
    assert.deepEqual(
      files.filter((name) => !existsSync(new URL(name, root))),
      [],
    );
  });

  /** The results of consecutive runs of the only test: F for a failure, and a dot for a pass. */
  const histories = {
    '..': 'survived',
    '.F.F': 'killed',
    '.F..': 'survived',
    '.FF..F': 'killed',
    '.FF.F': 'survived',
    F: 'not covered',
  };
  for (const [history, expected] of Object.entries(histories)) {
    it(`count as ${expected} after the runs ${history}`, async () => {
      const results = [...history];
      const measured = { reached: new Set(['id']), cost: { cpuMs: 1, idleMs: 1, steps: 1 } };
      const run = async () => ({ ...measured, failure: results.shift() === 'F' ? 'failed' : undefined });
      const suite = new TestSuite({ list: async () => [{ file, title: 'test' }], run, stop() {} }, () => {});
      await suite.add(file);
      assert.deepEqual([(await suite.judge('id')).result, results], [expected, []]);
    });
  }

  it('fail a test that never yields', async () => {
    const runner = new TestProcess([{ file, code: source.replace('let yes = 0;', '$& for (;;);'), mutants: [] }]);
    try {
      const tests = await runner.list('packages/raft/test/quorum.test.ts');
      const test = tests.find(({ title }) => title.includes('votes')) ?? assert.fail();
      assert.match(String((await runner.run(test, 'id', { cpuMs: 100, idleMs: 1e6, steps: 1e6 })).failure), /CPU time/);
    } finally {
      runner.stop();
    }
  });
});
