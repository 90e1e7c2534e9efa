/**
 * The results of steps. Each key has a folder with one log for each attempt, whose name holds the outcome. A log gets
 * that name by a rename, so a crash leaves at worst an attempt that is still called unfinished.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KeyedStep } from './step.ts';

/** `skipped`: the machine lacks something. `changed`: the step's clone had other files at the end. */
export type Outcome = 'passed' | 'failed' | 'skipped' | 'changed' | 'unfinished';

export interface Attempt {
  readonly outcome: Outcome;
  readonly log: string;
}

export class Records {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** The oldest comes first. */
  attemptsOf({ key }: KeyedStep): Attempt[] {
    const folder = join(this.#directory, key);
    return (existsSync(folder) ? readdirSync(folder).sort() : []).flatMap((name) => {
      const outcome = /\.(\w+)\.log$/.exec(name)?.[1] as Outcome | undefined;
      return outcome === undefined ? [] : [{ outcome, log: join(folder, name) }];
    });
  }

  hasPassed(step: KeyedStep): boolean {
    return this.attemptsOf(step).some(({ outcome }) => outcome === 'passed');
  }

  /** @returns the path of the new attempt's log */
  begin({ key }: KeyedStep, heading: string): string {
    mkdirSync(join(this.#directory, key), { recursive: true });
    const time = new Date().toISOString().replaceAll(':', '');
    const log = join(this.#directory, key, `${time}-${randomUUID().slice(0, 4)}.unfinished.log`);
    writeFileSync(log, `${heading}\n`);
    return log;
  }

  /** @returns the log's final path */
  end(log: string, outcome: Outcome): string {
    const renamed = log.replace(/unfinished\.log$/, `${outcome}.log`);
    renameSync(log, renamed);
    return renamed;
  }
}
