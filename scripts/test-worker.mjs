// Runs the test files that `test-queue.mjs` sends, one at a time. Its arguments are mocha's options.
// It serves many files, because loading and optimizing the product's code costs more than most files' tests.
import Mocha from 'mocha';
import { loadOptions } from 'mocha/lib/cli/options.cjs';
import { normalizeRunOptions, prepareRunOptions } from 'mocha/lib/cli/run.cjs';

const LOAD_TIMEOUT_MS = 300_000;

Error.stackTraceLimit = 50;
const options = loadOptions(process.argv.slice(2));
normalizeRunOptions(options);
await prepareRunOptions(options);

class WithoutTotals extends Mocha.reporters.Spec {
  epilogue() {
    Mocha.reporters.Base.list(this.failures);
  }
}

/** Tells the queue what to blame for a crash, and how long to wait for the next message. */
const announce = (step, timeoutMs) => process.send({ step, timeoutMs });

async function run(file) {
  const result = { passes: 0, failed: [], skipped: [] };
  const fail = (title, error) => result.failed.push(`${title}\n${error?.stack ?? error}`);
  try {
    announce('loading', LOAD_TIMEOUT_MS);
    const mocha = new Mocha({ ...options, reporter: WithoutTotals }).addFile(file);
    await mocha.lazyLoadFiles(true).loadFilesAsync();
    await new Promise((resolve) => {
      const runner = mocha.run(resolve);
      const begin = (runnable) => announce(runnable.fullTitle(), runnable.timeout());
      runner.on('test', begin).on('hook', begin);
      // A test begins before its hooks, and runs after them.
      runner.on('hook end', (hook) => hook.title.startsWith('"before each"') && begin(runner.test));
      runner.on('pass', () => result.passes++);
      runner.on('fail', (test, error) => fail(test.fullTitle(), error));
      runner.on('pending', (test) => result.skipped.push(test.fullTitle()));
    });
    mocha.dispose();
  } catch (error) {
    fail('could not be loaded', error);
  }
  return result;
}

process.on('message', async (file) => process.send({ result: await run(file) }));
process.on('disconnect', () => process.exit());
