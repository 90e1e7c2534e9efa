import { unwatchFile, watchFile } from 'node:fs';
import { stat } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from '@holdfast/base';
import type { SecretsReload } from '@holdfast/node';
import { problemOf } from '@holdfast/protocol';
import type { NodeSettings } from '../io.ts';
import { likelyMistake, readRootSecrets, type Secrets } from '../token-file.ts';

const POLL_MS = 500;
/** Files whose attributes have not changed are still read this often, because a network file system caches attributes. */
const UNCHANGED_POLL_MS = 10_000;

/** Undefined for a node without a token file. */
export function rootSecretsOf(
  path: string | undefined,
  { token, nextToken, log }: NodeSettings,
): RootSecrets | undefined {
  if (path === undefined || token === undefined) return undefined;
  return new RootSecrets(path, nextToken === undefined ? [token] : [token, nextToken], log);
}

/**
 * Reloads the token file of a running node. It polls, because file watchers miss the symlink swap with which Kubernetes
 * updates a secret.
 */
export class RootSecrets {
  current: Secrets;
  readonly #path: string;
  readonly #log: Logger;
  /** The secrets that the previous poll read, or its error message. */
  #seen: Secrets | string;
  #reported: Secrets | string;

  constructor(path: string, initial: Secrets, log: Logger) {
    this.#path = path;
    this.current = initial;
    this.#seen = initial;
    this.#log = log;
    this.#reported = initial;
  }

  async follow(signal: AbortSignal, onReload: (reload: SecretsReload) => void): Promise<void> {
    // Poll only a regular file, because a pipe can be read only once.
    if ((await stat(this.#path).catch(() => undefined))?.isFile() === false) return;
    const paths = [this.#path, `${this.#path}.next`];
    let changed = new AbortController();
    const onChange = (): void => changed.abort();
    for (const path of paths) watchFile(path, { interval: POLL_MS, persistent: false }, onChange);
    while (!signal.aborted) {
      changed = new AbortController();
      await this.poll(onReload);
      if (isDeepStrictEqual(this.#seen, this.current) && isDeepStrictEqual(this.#reported, this.current))
        await setTimeout(UNCHANGED_POLL_MS, true, { signal: changed.signal, ref: false }).catch(() => {});
      else await setTimeout(POLL_MS, true, { ref: false });
    }
    for (const path of paths) unwatchFile(path, onChange);
  }

  /** Reports a change only after two polls read the same contents, because one poll may catch a half-written file. */
  async poll(onReload: (reload: SecretsReload) => void): Promise<void> {
    const read = await readRootSecrets(this.#path, () => {}).catch(problemOf);
    const isStable = isDeepStrictEqual(read, this.#seen);
    this.#seen = read;
    if (!isStable || isDeepStrictEqual(read, this.#reported)) return;
    this.#reported = read;
    if (typeof read === 'string') {
      this.#log('warn', `keeping the current root secret: ${read}`);
      onReload({ problem: read });
    } else {
      for (const [at, secret] of read.entries()) {
        const mistake = likelyMistake(at === 0 ? this.#path : `${this.#path}.next`, secret);
        if (mistake !== undefined) this.#log('warn', mistake);
      }
      this.current = read;
      onReload({ secrets: read });
    }
  }
}
