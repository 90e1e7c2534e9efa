import type { Store } from './stores.ts';

export const SESSION_BYTES = 512;
/** A check is due to write once a hundredth of its record's TTL has passed, or five minutes. */
export const ttlsMs = { due: 100_000, notDue: 86_400_000 } as const;
/** A little more than a hundredth, because the packages lengthen a record's TTL. */
export const DUE_AFTER_MS = 1_200;

interface Login {
  /** A whole number, which no other login has. */
  readonly user: string;
  readonly zone: number;
  readonly ttlMs: number;
}

/** Opens a page as one user, and resolves to its latency in milliseconds. Rejects unless the user is logged in. */
export type OpenPage = () => Promise<number>;

/** One kind of page on one store, in all zones. */
export interface Site extends AsyncDisposable {
  readonly store: Store;
  /** Whether its pages check a login, which can be due to write. */
  readonly hasLogins: boolean;
  logIn(login: Login): Promise<OpenPage>;
}

export async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}
