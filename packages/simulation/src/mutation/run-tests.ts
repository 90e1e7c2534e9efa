import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { patchedEnvironment, type SourcePatch } from '../patching/source-patch.ts';

export interface TestRun {
  /** The first failed test's title, or another reason why the run failed. Undefined if all tests passed. */
  readonly failedBy: string | undefined;
  readonly seconds: number;
}

const root = new URL('../../../../', import.meta.url);
/** A test that is slow on a busy machine has not failed: only the whole run has a time limit. */
const mochaArguments = ['--no-config', '--bail', '--reporter', 'json', '--timeout', '0'];
/** Limits the test process's heap, because a mutated loop may allocate forever. */
const HEAP_MIB_MAX = 1_024;

/**
 * Runs tests until the first failure, in a process with `patch` applied.
 * @param spec files or patterns, relative to the repository root
 * @param timeoutMs after this time the process is killed, which counts as a failure
 */
export function runTests(spec: string, patch: SourcePatch | undefined, timeoutMs: number): Promise<TestRun> {
  const startMs = performance.now();
  const mocha = fileURLToPath(new URL('node_modules/mocha/bin/mocha.js', root));
  const loader = new URL('scripts/typescript/register.mjs', root);
  const flags = [`--import=${loader}`, '--conditions=@holdfast/source', `--max-old-space-size=${HEAP_MIB_MAX}`];
  const child = spawn(process.execPath, [...flags, mocha, ...mochaArguments, spec], {
    cwd: fileURLToPath(root),
    env: patch === undefined ? process.env : patchedEnvironment(patch),
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  return new Promise((resolve, reject) => {
    let output = '';
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      child.kill('SIGKILL');
    }, timeoutMs);
    child.stdout.on('data', (text) => {
      output += text;
    });
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      const failedBy = isLate ? 'time-out' : code === 0 ? undefined : (firstFailure(output) ?? 'does not load');
      resolve({ failedBy, seconds: (performance.now() - startMs) / 1_000 });
    });
  });
}

/** The title of the first failure in what mocha's `json` reporter printed; undefined when it printed none. */
function firstFailure(output: string): string | undefined {
  try {
    const { failures }: { failures: readonly { readonly fullTitle: string }[] } = JSON.parse(output);
    return failures[0]?.fullTitle;
  } catch {
    return undefined;
  }
}
