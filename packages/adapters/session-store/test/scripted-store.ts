import assert from 'node:assert/strict';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { SaveChain, type SavedEvent, SessionStore, type SessionStoreOptions } from '../src/index.ts';

export const user = (session: Record<string, unknown>) => session.user as string | undefined;

/** A store on a scripted client, as one request for the session `s` uses it. */
export class ScriptedStore extends ScriptedClient {
  readonly events: SavedEvent[] = [];
  readonly store: SessionStore;
  chain = new SaveChain('s');

  constructor(options: Partial<SessionStoreOptions> = {}) {
    super();
    this.store = new SessionStore({ ...this.options, onSaved: (event) => this.events.push(event), ...options });
  }

  /** Reads the session, and forgets the calls so far. */
  async read(metadata: object = {}): Promise<this> {
    this.metadata = { ...this.metadata, ...metadata };
    this.chain = new SaveChain('s', ((await this.store.read('s')) ?? assert.fail()).baseline);
    this.calls.length = 0;
    return this;
  }

  save(fields: object, ttlMs: number | null = 60_000): Promise<string> {
    return outcomeOf(this.store.save('s', fields, ttlMs, this.chain));
  }

  /** @param n a new value for that field */
  touch(ttlMs: number | null = 60_000, n?: number): Promise<void> {
    const field = n === undefined ? undefined : { name: 'n', value: n, isSame: () => false };
    return this.store.touch('s', ttlMs, this.chain, field);
  }
}

export function outcomeOf(save: Promise<unknown>): Promise<string> {
  return save.then(
    (baseline) => (baseline === undefined ? 'dropped' : 'saved'),
    (error) => error.code ?? error.message,
  );
}
