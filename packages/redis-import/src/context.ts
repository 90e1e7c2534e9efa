import type { SecureContext } from 'node:tls';
import type { ImportOptions } from './options.ts';
import type { Scope } from './scope.ts';
import type { Tally } from './tally.ts';
import type { ApplicationWrites } from './target/application-writes.ts';
import type { ImportClient } from './target/client.ts';
import type { ImportLock } from './target/import-lock.ts';

/** The state of an import that survives reconnections. */
export interface ImportContext {
  readonly client: ImportClient;
  readonly options: ImportOptions;
  readonly scope: Scope;
  readonly tls: SecureContext | undefined;
  readonly lock: ImportLock;
  readonly applicationWrites: ApplicationWrites;
  readonly tally: Tally;
  /** Reports each distinct message once. */
  readonly warn: (message: string) => void;
}
