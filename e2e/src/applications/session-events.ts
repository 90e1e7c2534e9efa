import { until } from '../../../test-kit/src/waiting.ts';
import type { Application } from './application.ts';
import { CookieJar } from './site.ts';
import type { Findings } from './visitor.ts';

const deliveredWithinMs = 30_000;

/** Ends sessions of Spring's indexed repository, which must report each deletion and expiry once. */
export class SessionEvents {
  readonly #application: Application;
  readonly #findings: Findings;
  readonly #expected: string[] = [];

  constructor(application: Application, findings: Findings) {
    this.#application = application;
    this.#findings = findings;
  }

  /** Logs one user out, and leaves another one's session to expire in a few seconds. */
  async cause(): Promise<void> {
    const { site } = this.#application;
    const [jar, deleted, expired] = [new CookieJar(), crypto.randomUUID(), crypto.randomUUID()];
    if (await this.#findings.attempt(() => site.logIn(new CookieJar(), `${expired}?seconds=3`))) {
      this.#expected.push(`SessionExpiredEvent ${expired}`);
    }
    if (await this.#findings.attempt(() => site.logIn(jar, deleted).then(() => site.logOut(jar)))) {
      this.#expected.push(`SessionDeletedEvent ${deleted}`);
    }
  }

  async check(): Promise<void> {
    const counts = async (): Promise<number[]> => {
      const { body } = await new CookieJar().fetch(`${this.#application.origin}/events`);
      return this.#expected.map((event) => body.split(event).length - 1);
    };
    await until('all events', async () => !(await counts()).includes(0), deliveredWithinMs, 500).catch(() => {});
    for (const count of await counts()) {
      if (count === 1) this.#findings.events += 1;
      else this.#findings.faults.push(count === 0 ? 'event missed' : 'event repeated');
    }
  }
}
