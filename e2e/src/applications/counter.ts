import type { Findings } from './visitor.ts';

/** Increments a counter through an application. Unlike saving a session, an increment shows if it is applied twice. */
export class Counter {
  readonly #increment: () => Promise<number>;
  readonly #findings: Findings;
  #acknowledged = 0;
  /** The value if every request so far was applied, including those that failed. */
  #highest = 0;

  /** @param increment resolves to the new value of a counter that nothing else uses */
  constructor(increment: () => Promise<number>, findings: Findings) {
    this.#increment = increment;
    this.#findings = findings;
  }

  async count(how: 'attempt' | 'repeat' = 'attempt'): Promise<void> {
    await this.#findings[how](async () => {
      this.#highest += 1;
      const value = await this.#increment();
      if (!Number.isInteger(value)) throw new Error('the increment returned no number');
      if (value <= this.#acknowledged) this.#findings.faults.push('increment lost');
      if (value > this.#highest) this.#findings.faults.push('increment doubled');
      [this.#acknowledged, this.#highest] = [value, Math.max(value, this.#highest)];
    });
  }

  /** Plants a fault: the last increment is applied once more. */
  async double(): Promise<void> {
    await this.#findings.repeat(this.#increment);
  }
}
