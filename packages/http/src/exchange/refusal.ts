import { type Failure, RequestError } from '@holdfast/protocol';

/** An error with an explicit HTTP status, which overrides the default for its failure code. */
export class Refusal extends RequestError {
  readonly status: number;

  constructor(status: number, failure: Failure) {
    super(failure);
    this.status = status;
  }
}

/** Creates a VALIDATION error with an HTTP status other than the default 400. */
export function refused(status: number, problem: string, hint: string): Refusal {
  return new Refusal(status, { code: 'VALIDATION', problem, hint });
}
