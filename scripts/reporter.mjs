// Mocha's spec reporter, closed with the one line that says how the run ended.
import { appendFileSync } from 'node:fs';
import mocha from 'mocha';

/** What the tests left open has this long to close by itself. */
const CLOSE_WITHIN_MS = 10_000;

export default class ClosingLine extends mocha.reporters.Spec {
  /** The time that each file's tests and hooks took. */
  #fileMs = {};
  #skipped = [];
  #exitCode = 1;

  constructor(runner, options) {
    super(runner, options);
    const add = ({ file, duration = 0 }) => {
      // The hooks of the whole run belong to no file.
      if (file !== undefined) this.#fileMs[file] = (this.#fileMs[file] ?? 0) + duration;
    };
    runner.on('test end', add).on('hook end', add);
    runner.on('pending', (test) => this.#skipped.push(test.fullTitle()));
  }

  /** Mocha exits with the number that this passes on. Its `--fail-zero` says nothing, and in parallel mode judges each file alone. */
  done(failures, exit) {
    const isEmpty = failures === 0 && this.stats.tests === 0;
    if (isEmpty) console.error('error: no test was selected; check the paths and the pattern of --grep');
    this.#exitCode = isEmpty ? 1 : failures;
    exit(this.#exitCode);
  }

  epilogue() {
    super.epilogue();
    const { passes, failures, pending } = this.stats;
    // One of several runs: `scripts/test.mjs` adds them up.
    const { HOLDFAST_TEST_COUNTS: countsPath } = process.env;
    const close = () => {
      if (countsPath === undefined) console.log(`${passes} passed, ${failures} failed, ${pending} skipped`);
    };
    const failed = this.failures.map((test) => `${test.fullTitle()}\n${test.err?.stack}`);
    const counts = { passes, failures, pending, failed, skipped: this.#skipped, fileMs: this.#fileMs };
    if (countsPath !== undefined) appendFileSync(countsPath, `${JSON.stringify(counts)}\n`);
    close();
    // A run that never ends tells nobody anything. Where nothing is left open, this timer keeps no process alive.
    setTimeout(() => {
      const open = process.getActiveResourcesInfo().filter((kind) => kind !== 'Timeout');
      console.error(`left open by the tests, and ended: ${open.join(', ') || 'timers'}`);
      close();
      process.exit(Math.min(this.#exitCode, 1));
    }, CLOSE_WITHIN_MS).unref();
  }
}
