export class Violation extends Error {
  override readonly name = 'Violation';
  readonly invariant: string;

  /** @param problem what was expected and what was found */
  constructor(invariant: string, problem: string) {
    super(`${invariant}: ${problem}`);
    this.invariant = invariant;
  }
}

export function asViolation(error: unknown): Violation {
  if (error instanceof Violation) return error;
  return new Violation('nothing is thrown', error instanceof Error ? (error.stack ?? error.message) : String(error));
}
