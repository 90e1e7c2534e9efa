/** The quick cases of the conformance test, for each package. `npm run prove -- logins` runs all cases, and more rounds. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { skip } from '../../../test-kit/src/skip.ts';
import { casesOf, quickCasesOf, type Variant } from '../../src/logins/cases/index.ts';
import { rules } from '../../src/logins/framework.ts';
import { isFailure, runCases } from '../../src/logins/runner.ts';
import { Servers } from '../../src/logins/servers.ts';
import { editedFiles, inClone } from '../../src/logins/workspace.ts';

const ROUNDS = 4;
const transcripts = readdirSync(inClone('e2e/test/logins/transcripts'));

/** Defines the tests of these variants. Call it where the suite is defined. */
export function testPackages(suite: Mocha.Suite, variants: Readonly<Record<string, Variant>>): void {
  // The first run installs toolchains.
  suite.timeout(1_200_000);
  let servers: Promise<Servers> | undefined;
  after(async () => (await servers)?.[Symbol.asyncDispose]());

  const linters = new Set<unknown>([undefined]);
  for (const [name, framework] of Object.entries(variants)) {
    const install = async (context: Mocha.Context): Promise<void> => {
      if (process.platform !== 'linux') skip(context, 'the proxies need further loopback addresses');
      const reason = await framework.install?.();
      if (reason !== undefined) skip(context, reason);
    };
    const { removals = [], notApplicable, notYet, keptByFramework, lint } = framework;

    if (removals.length > 0) {
      it(`${name} has a transcript, or a removal that applies, for each rule`, async () => {
        const names = casesOf(framework).map((one) => one.name);
        for (const removal of removals) {
          assert.ok(names.includes(removal.case), `there is no case ${removal.case}`);
          await editedFiles(inClone(framework.source), removal);
        }
        const isCovered = (rule: (typeof rules)[number]) =>
          removals.some((removal) => removal.case === rule) ||
          transcripts.some((file) => file.includes(`${rule}-`)) ||
          notApplicable?.[rule] ||
          notYet?.includes(rule) ||
          keptByFramework?.[rule];
        assert.deepEqual(
          rules.filter((rule) => !isCovered(rule)),
          [],
        );
      });
    }
    if (!linters.has(lint)) {
      linters.add(lint);
      it(`${name} passes its linter`, async function () {
        await install(this);
        await lint?.();
      });
    }
    if (framework.isInCi) {
      it(`${name} passes the conformance test`, async function () {
        await install(this);
        servers ??= Servers.start(1);
        const { results, logs } = await runCases(framework, {
          servers: await servers,
          names: quickCasesOf(framework),
          rounds: ROUNDS,
        });
        const failures = results.filter(isFailure).map((one) => `${one.name}: ${one.details}`);
        assert.ok(failures.length === 0, [...failures, logs].join('\n'));
      });
    }
  }
}
