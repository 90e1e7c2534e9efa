import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../adoption/run.ts';
import { leftOutOf, type SuiteRun } from './suite.ts';

export const vitest = 'node_modules/.bin/vitest';

interface VitestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

/** Runs a suite with Vitest, except the tests whose full names match a line of its left-out list. */
export async function runVitest(
  suite: string,
  folder: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<SuiteRun> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-vitest-'));
  try {
    const output = join(directory, 'report.json');
    const wanted = new RegExp(
      `^${leftOutOf(suite)
        .map((pattern) => `(?!.*(?:${pattern}))`)
        .join('')}`,
    );
    const words = [vitest, 'run', '--testTimeout', '60000', '--hookTimeout', '60000', '-t', wanted.source];
    // The JSON report omits unhandled rejections, which the dot reporter prints.
    words.push('--reporter', 'dot', '--reporter', 'json', '--outputFile', output, ...args);
    const { code, stdout, stderr } = await run(words, folder, { isAllowedToFail: true, env });
    const ending = `Vitest exited with ${code}: ${stdout.slice(-1_000)}${stderr.slice(-4_000)}`;
    const text = await readFile(output, 'utf8').catch(() => Promise.reject(new Error(ending)));
    const files = (JSON.parse(text) as VitestReport).testResults;
    const all = files.flatMap(({ assertionResults }) => assertionResults);
    const tests = all.filter(({ fullName }) => wanted.test(fullName));
    const passed = tests.filter(({ status }) => status === 'passed').length;
    const failures = tests.filter(({ status }) => status === 'failed');
    const failed = failures.map(({ fullName, failureMessages }) => `${fullName}: ${failureMessages.join(' ')}`);
    // A file that cannot be loaded has no tests, and an unhandled rejection shows only in the exit code.
    for (const { name, message } of files) if (message) failed.push(`${name}: ${message}`);
    if (code !== 0 && failed.length === 0) failed.push(ending);
    return { passed, failed, leftOut: all.length - tests.length, skipped: tests.length - passed - failures.length };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
