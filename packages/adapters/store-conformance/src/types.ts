/** Session data as express-session hands it to a store. */
export interface SessionData {
  cookie?: { expires?: Date | string | null; originalMaxAge?: number | null; [name: string]: unknown };
  [field: string]: unknown;
}
type Done = (error?: unknown) => void;

/** A store as express-session uses it. */
export interface Store {
  get(id: string, callback: (error: unknown, session?: SessionData | null) => void): void;
  set(id: string, session: SessionData, callback?: Done): void;
  destroy(id: string, callback?: Done): void;
  touch?(id: string, session: SessionData, callback?: Done): void;
  all?(callback: (error: unknown, sessions?: object | null) => void): void;
  length?(callback: (error: unknown, length?: number) => void): void;
  clear?(callback?: Done): void;
}

/**
 * The category of a case. `required`, `recommended` and `optional` follow express-session's classification of methods;
 * cases for the last two are skipped if the store lacks the method. `concurrent` covers simultaneous requests for one
 * session, which most stores fail.
 */
export type Level = 'required' | 'recommended' | 'optional' | 'concurrent';

export interface ConformanceCase {
  readonly level: Level;
  /** The test title, which completes the sentence "a store …". */
  readonly name: string;
  /** Rejects when the store does not conform. */
  run(store: Store): Promise<void>;
}

/** Controls the database behind a store. */
export interface Outage {
  /** Makes the database unable to accept writes, for example by stopping most of its nodes. */
  begin(): Promise<void>;
  /** Resolves when the database serves again. */
  end(): Promise<void>;
}

export interface OutageCase {
  /** The test title, which completes the sentence "a store …". */
  readonly name: string;
  /** Begins and ends one outage. Rejects when the store does not conform. */
  run(store: Store, outage: Outage): Promise<void>;
}
