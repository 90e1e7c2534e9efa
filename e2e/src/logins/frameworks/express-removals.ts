import type { Removal } from '../framework.ts';

const session = 'src/session-logins.ts';
const state = 'src/session-state.ts';
const records = 'src/records.ts';
const store = 'src/guarded-store.ts';
const response = 'src/held-response.ts';
const removal = (name: Removal['case'], what: string, ...edits: Removal['edits']): Removal => ({
  case: name,
  what,
  edits,
});

export const removals: readonly Removal[] = [
  removal(
    'rule-1',
    'keeping the record of a repeated login',
    [session, 'login.user === user)', 'false)'],
    [session, 'isAuthenticated && this.#state.chain[0]?.user !== user', 'true'],
  ),
  removal('rule-2', 'a new session ID for a new secret', [session, 'hasNewSecret && this.#req', 'false && this.#req']),
  removal('rule-2', 'emptying a refused session', [
    store,
    'await remove(id);\n      return null;',
    'return { ...data, userId: undefined };',
  ]),
  removal('rule-3', 'failing on an error', [
    records,
    'chain.map(check)',
    'chain.map((login) => check(login).catch(() => 0))',
  ]),
  removal('rule-4', 'continuing a refused request', [
    store,
    'await remove(id);\n      return null;',
    "throw new Error('ended');",
  ]),
  removal('rule-5', 'the log of refusals', [state, 'log(`Holdfast', 'String(`Holdfast']),
  removal('rule-6', 'a new secret', [session, 'await this.#records.renew(login)', 'login']),
  removal('rule-6', 'stopping if the record is gone', [
    records,
    'Number(reply) === 0 ? undefined : renewed',
    'renewed',
  ]),
  removal('rule-6', 'recent authentication', [session, 'if (!this.isConfirmed)', 'if (false)']),
  removal('rule-7', "the administrator's record", [
    records,
    'chain.find((_, at) =>',
    'chain.find((_, at) => at === chain.length - 1 &&',
  ]),
  removal('rule-7', 'a record outside the limit', [
    session,
    "chain.length > 0 ? 'impersonation'",
    "false ? 'impersonation'",
  ]),
  removal('impersonation-address', 'an address for the last record only', [
    session,
    'void this.#records.noteAddress(login, address)',
    'for (const one of state.chain) void this.#records.noteAddress(one, address)',
  ]),
  removal('refused-impersonation', 'ending the later records', [records, 'chain.indexOf(ended) + 1', 'chain.length']),
  removal('rule-8', 'ignoring users outside the session', [
    session,
    'return userOf(this.#req.session',
    'return this.#req.user?.id ?? userOf(this.#req.session',
  ]),
  removal('rule-9', 'dropping the session of a failed request', [session, 'this.#req.session = undefined;', '']),
  removal('rule-10', 'cleaning headers', [records, 'agent: cleaned(agent)', "agent: agent ?? ''"]),
  removal('odd-user', 'the check of IDs', [state, 'undefined : userIdOf(id)', 'undefined : String(id)']),
  removal('two-applications', 'the prefix', [records, "'PREFIX', this.#prefix, ...kept", '...kept']),
  removal('rule-11', 'refusing old logins', [
    records,
    'chain.map(check)',
    'chain.map((login) => !login.secret || check(login))',
  ]),
  removal('transition', 'ending the transition at a logout', [
    records,
    'if (!login.isImpersonation) await',
    'if (false) await',
  ]),
  removal('rule-15', "the refusal of a tenant's second run", [
    records,
    "if (await this.#send('GET', key))",
    'if (false)',
  ]),
  removal('rule-12', 'the check in the store', [store, 'if (await guard.admits(', 'if (true || await guard.admits(']),
  removal('sockets', 'the option store', ['src/middleware.ts', 'guardStore(options.store, guard);', ';']),
  removal('round-trips', "reusing the store's check", [store, 'checked.set(session, state);', ';']),
  removal('store-readers', 'telling a reader from a request', [store, 'load(id, false)', 'load(id, true)']),
  removal('rule-13', 'pending logins', [records, "if (kind !== 'impersonation')", 'if (false)']),
  removal('rule-13', 'ending a whole row', [records, 'groupOf(record) === groupOf(named)', 'record === named']),
  removal('machine', 'the mark', [session, 'this.#isMachine = true;', '']),
  removal('rule-14', "ending another user's login", [
    session,
    'isAuthenticated && this.#state.chain[0]?.user !== user',
    'false',
  ]),
  removal('rule-14', 'confirming a repeated login', [session, 'isAuthenticated ? { ...state', 'false ? { ...state']),
  removal('rule-15', 'a marker for each tenant', [records, 'tenant === undefined ? plainMarker', 'true ? plainMarker']),
  removal('rule-15', 'the function for the limit', ['src/options.ts', 'await limit(session)', 'undefined']),
  removal('rule-16', "the manual's call", ['src/middleware.ts', 'records.endAll(userIdOf(user), reason)', '0']),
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
