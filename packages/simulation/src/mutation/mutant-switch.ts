/** What mutated sources call during one run of a test. It switches a mutant on, or records those that the test reaches. */
export class MutantSwitch {
  /** A condition that is replaced by a constant counts as reached only if it has had the other value. */
  readonly reached = new Set<string>();
  steps = 0;
  #active: string | undefined;
  readonly #stepsMax: number;

  constructor(active?: string, stepsMax = Number.POSITIVE_INFINITY) {
    this.#active = active;
    this.#stepsMax = stepsMax;
  }

  /** @throws {Error} to leave an endless loop, which is much cheaper than replacing the process */
  isOn(id: string, constant: boolean | undefined): boolean {
    this.steps += 1;
    if (this.#active === undefined) {
      if (constant === undefined) this.reached.add(id);
      return false;
    }
    if (this.steps <= this.#stepsMax) return id === this.#active;
    this.#active = undefined;
    throw new Error('endless loop');
  }

  observe<T>(id: string, constant: boolean | undefined, value: T): T {
    if (this.#active === undefined && constant !== undefined && value !== constant) this.reached.add(id);
    return value;
  }
}
