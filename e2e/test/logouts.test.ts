/** The manual's recipe for Express, through two proxies. `npm run prove -- logouts` runs every framework, and more rounds. */
import assert from 'node:assert/strict';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { frameworks } from '../src/logouts/frameworks.ts';
import { Gates } from '../src/logouts/gates.ts';
import { runScenarios, type Scenario } from '../src/logouts/scenarios.ts';
import { Holdfast } from '../src/logouts/stores.ts';

describe('Express under a policy', () => {
  it('keeps users logged out, although running requests save their sessions', async function () {
    if (process.platform !== 'linux') skip(this, 'the proxies need further loopback addresses');
    await using directory = await temporaryDirectory();
    await using store = await Holdfast.start(1);
    using gates = await Gates.start();
    const scenarios: Scenario[] = ['control', 'refreshes', 'races'];
    const passed: Scenario[] = [];
    await runScenarios(frameworks.Express, {
      store,
      gates,
      directory: directory.path,
      scenarios,
      rounds: 5,
      report(scenario, result) {
        if (result instanceof Error) throw result;
        passed.push(scenario);
      },
    });
    assert.deepEqual(passed, scenarios);
  });
});
