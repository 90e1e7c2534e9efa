/**
 * Checks the permissions of a file that holds a secret. Kubernetes, systemd and Docker mount secrets with modes such as
 * 0440 and 0444, which the reader cannot change. So a file is refused only if others can write it, and could thus
 * substitute their own secret.
 */

import type { Stats } from 'node:fs';

const READ_BY_OTHERS = 0o044;
const READ_BY_ALL = 0o004;
const WRITTEN_BY_OTHERS = 0o022;

export interface SecretFileCheck {
  /** Why the file must not be used, and how to fix it. */
  readonly refusal?: { readonly problem: string; readonly hint: string };
  /** Set if all users can read the file, or if this user owns it and its group can read it. */
  readonly warning?: string;
}

export function checkSecretFile(file: string, { mode, uid }: Pick<Stats, 'mode' | 'uid'>): SecretFileCheck {
  // Windows has no POSIX permission bits.
  if (process.platform === 'win32') return {};
  const shown = `(mode ${(mode & 0o777).toString(8).padStart(4, '0')})`;
  if ((mode & WRITTEN_BY_OTHERS) !== 0) {
    const hint = `run chmod 600 ${file}; if that has no effect, use a copy: install -m 600 ${file} COPY`;
    return { refusal: { problem: `the file is writable by other users ${shown}`, hint } };
  }
  // If another user owns the file, group access is intended: it is how this process reads it.
  const unwanted = uid === process.getuid?.() ? READ_BY_OTHERS : READ_BY_ALL;
  return (mode & unwanted) === 0 ? {} : { warning: `${file} is readable by other users ${shown}` };
}
