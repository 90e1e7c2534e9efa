import type { Removal } from '../framework.ts';

const session = 'src/session-logins.ts';
const records = 'src/core/records.ts';
const store = 'src/guarded-store.ts';
const response = 'src/held-response.ts';
const removal = (name: Removal['case'], what: string, ...edits: Removal['edits']): Removal => ({
  case: name,
  what,
  edits,
});

export const removals: readonly Removal[] = [
  removal('rule-2', 'a new session ID for a new secret', [session, 'hasNewSecret && this.#req', 'false && this.#req']),
  removal('rule-2', 'emptying a refused session', [
    store,
    'await remove(id);\n      return null;',
    'return { ...data, userId: undefined };',
  ]),
  removal('rule-4', 'continuing a refused request', [
    store,
    'await remove(id);\n      return null;',
    "throw new Error('ended');",
  ]),
  removal('impersonation-address', 'an address for the last record only', [
    session,
    'void this.#records.noteAddress(login, address)',
    'for (const one of state.chain) void this.#records.noteAddress(one, address)',
  ]),
  removal('rule-8', 'ignoring users outside the session', [
    session,
    'return userOf(this.#req.session',
    'return this.#req.user?.id ?? userOf(this.#req.session',
  ]),
  removal('rule-9', 'dropping the session of a failed request', [session, 'this.#req.session = undefined;', '']),
  removal('rule-12', 'the check in the store', [store, 'if (await guard.admits(', 'if (true || await guard.admits(']),
  removal('sockets', 'the option store', ['src/middleware.ts', 'guardStore(options.store, guard);', ';']),
  removal('round-trips', "reusing the store's check", [store, 'checked.set(session, state);', ';']),
  removal('store-readers', 'telling a reader from a request', [store, 'load(id, false)', 'load(id, true)']),
  removal('rule-16', "the manual's call", ['src/middleware.ts', 'endAll: api.endAll', 'endAll: async () => 0']),
  removal('store-readers', 'ending the record of a destroyed session', [store, 'if (data) await', 'if (false) await']),
  removal('fixed-expiry', 'keeping the expiry', [records, "kind === 'use' ? [] :", 'true ? [] :']),
  removal('fixed-expiry', 'moving the expiry at a save', [store, "if (kind === 'use') return;", 'return;']),
  removal('rule-17', 'holding the start of a response', [response, "name !== 'flush' &&", 'false &&']),
  removal('responses', "an error page that bypasses the response's middleware", [
    response,
    'res, this.#original, {',
    'res, {',
  ]),
];
