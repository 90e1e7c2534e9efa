import { Violation } from '../invariants/violation.ts';

/** The elements of some queues: which were pushed, and where they were seen afterwards. */
export class ElementLedger {
  readonly #name: string;
  /** A push counts as unknown until its reply. */
  readonly #pushes = new Map<string, 'ok' | 'unknown'>();
  readonly #seen = new Map<string, string>();
  #count = 0;
  #excused = 0;

  constructor(name: string) {
    this.#name = name;
  }

  /** Returns new elements, which are increasing numbers. */
  beginPush(count: number): string[] {
    const elements = Array.from({ length: count }, () => String(this.#count++));
    for (const element of elements) this.#pushes.set(element, 'unknown');
    return elements;
  }

  acknowledge(elements: readonly string[]): void {
    for (const element of elements) this.#pushes.set(element, 'ok');
  }

  refuse(elements: readonly string[]): void {
    for (const element of elements) this.#pushes.delete(element);
  }

  /** A pop whose outcome is unknown may have taken this many. */
  excuse(count: number): void {
    this.#excused += count;
  }

  /** A client has popped it, or it is left at the end. @throws {Violation} */
  see(element: string, where: string): void {
    const before = this.#seen.get(element);
    if (before !== undefined) {
      throw new Violation('no element is doubled', `${this.#name}: ${element} was seen in ${before} and in ${where}`);
    }
    this.#seen.set(element, where);
  }

  /** After all that is left has been seen. @throws {Violation} */
  audit(): void {
    const invented = [...this.#seen.keys()].find((element) => !this.#pushes.has(element));
    if (invented !== undefined) {
      throw new Violation('no element is doubled', `${this.#name}: ${invented} was seen, but never pushed`);
    }
    const lost = [...this.#pushes].flatMap(([element, outcome]) =>
      outcome === 'ok' && !this.#seen.has(element) ? element : [],
    );
    if (lost.length <= this.#excused) return;
    const problem = `${this.#name}: ${lost.join(' ')} are gone, but unknown outcomes explain only ${this.#excused}`;
    throw new Violation('no element is lost', problem);
  }
}
