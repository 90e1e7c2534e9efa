// Mocha's spec reporter, closed with the one line that says how the run ended. `npx mocha` uses it.
import mocha from 'mocha';

/** What the tests left open has this long to close by itself. */
const CLOSE_WITHIN_MS = 10_000;

export default class ClosingLine extends mocha.reporters.Spec {
  #exitCode = 1;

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
    const close = () => console.log(`${passes} passed, ${failures} failed, ${pending} skipped`);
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
