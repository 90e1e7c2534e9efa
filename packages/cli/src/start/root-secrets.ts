import { stat } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from '@holdfast/base';
import { problemOf } from '@holdfast/protocol';
import type { NodeSettings, StartedNode } from '../io.ts';
import { readRootSecrets, type Secrets } from '../token-file.ts';

const POLL_MS = 500;

/** Keeps a node's root secrets equal to its token file. @returns the current ones, for clients of that node */
export function followTokenFile(
  path: string | undefined,
  { token, nextToken, log }: NodeSettings,
  node: StartedNode,
  signal: AbortSignal,
): (() => Secrets) | undefined {
  if (path === undefined || token === undefined) return undefined;
  const initial: Secrets = nextToken === undefined ? [token] : [token, nextToken];
  const secrets = new RootSecrets(path, initial, log, ([current, next]) => node.setRootSecrets(current, next));
  void secrets.follow(signal);
  return () => secrets.current;
}

/** Reloads the token file of a running node. It polls, because file watchers miss how Kubernetes updates a secret. */
export class RootSecrets {
  current: Secrets;
  readonly #path: string;
  readonly #log: Logger;
  readonly #onChange: (secrets: Secrets) => void;
  /** The previous reading, or why it failed. */
  #seen: Secrets | string;
  #reported = '';

  constructor(path: string, initial: Secrets, log: Logger, onChange: (secrets: Secrets) => void) {
    this.#path = path;
    this.current = initial;
    this.#seen = initial;
    this.#log = log;
    this.#onChange = onChange;
  }

  async follow(signal: AbortSignal): Promise<void> {
    // A pipe can be read only once.
    if ((await stat(this.#path).catch(() => undefined))?.isFile() === false) return;
    while (await setTimeout(POLL_MS, true, { signal }).catch(() => false)) await this.poll();
  }

  /** Acts only on two equal readings: one may have caught a file that was being written. */
  async poll(): Promise<void> {
    const read = await readRootSecrets(this.#path, () => {}).catch(problemOf);
    const isStable = isDeepStrictEqual(read, this.#seen);
    this.#seen = read;
    if (!isStable) return;
    if (typeof read === 'string') {
      if (read !== this.#reported) this.#log('warn', `keeping the current root secret: ${read}`);
      this.#reported = read;
      return;
    }
    this.#reported = '';
    if (isDeepStrictEqual(read, this.current)) return;
    this.current = read;
    this.#onChange(read);
  }
}
