/**
 * Who else may use a file that holds a secret. Kubernetes, systemd and Docker mount secrets with modes such as 0440 and
 * 0444, which those who read them cannot change: only a file that others could put their own secret into is refused.
 */

import type { Stats } from 'node:fs';

const readByOthers = 0o044;
const readByAll = 0o004;
const writtenByOthers = 0o022;

export interface SecretFileCheck {
  /** Why it must not be used, and what to do. */
  readonly refusal?: { readonly problem: string; readonly hint: string };
  /** What to think about. */
  readonly warning?: string;
}

/** @param stats as `stat` tells them */
export function checkSecretFile(file: string, { mode, uid }: Pick<Stats, 'mode' | 'uid'>): SecretFileCheck {
  // Windows has no such bits.
  if (process.platform === 'win32') return {};
  const shown = `(mode ${(mode & 0o777).toString(8).padStart(4, '0')})`;
  if ((mode & writtenByOthers) !== 0) {
    const hint = `run chmod 600 ${file}; if that has no effect, use a copy: install -m 600 ${file} COPY`;
    return { refusal: { problem: `the file is writable by other users ${shown}`, hint } };
  }
  // What belongs to somebody else is read here as by its group, and was given to that on purpose.
  const unwanted = uid === process.getuid?.() ? readByOthers : readByAll;
  return (mode & unwanted) === 0 ? {} : { warning: `${file} is readable by other users ${shown}` };
}
