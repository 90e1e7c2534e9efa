/** The chart's schema agrees with the command line and the cluster. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { policyCommand } from '../../packages/cli/src/commands/policy.ts';
import { tokenCommand } from '../../packages/cli/src/commands/token.ts';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { isTokenName, POLICIES_MAX } from '../../packages/protocol/src/index.ts';
import { chart } from '../src/kubernetes/programs.ts';

describe("the schema of the chart's values", () => {
  const { tokens, policies } = JSON.parse(readFileSync(join(chart, 'values.schema.json'), 'utf8')).properties;
  for (const [{ items }, parent, name, own, unused] of [
    [tokens, tokenCommand, 'create', ['name', 'existingSecret', 'key'], ['fromFile']],
    [policies, policyCommand, 'set', ['pattern'], []],
  ] as const) {
    const command = parent(new FakeIo()).commands.find((one) => one.name() === name) ?? assert.fail(name);
    it(`has the options, choices and ranges of ${command.parent?.name()} ${name}`, () => {
      const others: readonly string[] = ['node', 'timeout', 'tokenFile', 'json', ...unused];
      const options = command.options.filter((option) => !option.hidden && !others.includes(option.attributeName()));
      const names = options.map((option) => option.attributeName());
      assert.deepEqual(Object.keys(items.properties).sort(), [...own, ...names].sort());
      for (const option of options) {
        const { enum: choices, minimum, maximum } = items.properties[option.attributeName()];
        assert.deepEqual(choices, option.argChoices, option.long);
        for (const [limit, beyond] of [
          [minimum, minimum - 1],
          [maximum, maximum + 1],
        ]) {
          if (limit === undefined) continue;
          assert.equal(option.parseArg?.(`${limit}`, undefined), limit, option.long);
          assert.throws(() => option.parseArg?.(`${beyond}`, undefined), option.long);
        }
      }
    });
  }

  it('has the limits of the cluster', () => {
    assert.equal(policies.maxItems, POLICIES_MAX);
    for (const name of ['a', 'A-b_9', 'a'.repeat(48), 'a'.repeat(49), '-a', 'a.b', ''])
      assert.equal(new RegExp(tokens.items.properties.name.pattern).test(name), isTokenName(name), name);
  });
});
