// Tier: short
import assert from 'node:assert/strict';
import {
  type ClientCommand,
  definitionOf,
  operationCodes,
  type Query,
  type Request,
  type RequestSink,
  storeCommand,
} from '@holdfast/protocol';
import { accessOf, authorize, type ClientDefinition, redact } from '../src/authorization/authorize.ts';
import { hasAccess, mayUseKey, missingAccess } from '../src/authorization/rights.ts';
import { scopedIdentity } from '../src/authorization/scoped-identity.ts';
import { confinementOf, scopedCommand } from '../src/authorization/scoped-users.ts';
import type { Principal } from '../src/principal.ts';

const scope = { prefix: 'web:', db: 0 };
const unscoped: Principal = { name: 'web', role: 'app', scope: undefined, address: '' };
const scoped: Principal = { ...unscoped, scope };
const deletion = (...ids: string[]): Request => ({ type: 'delete', ids });
const definition = definitionOf('delete') as ClientDefinition;

describe('a role', () => {
  it('has its own access level and those below', () => {
    const levels = ['monitor', 'read', 'write', 'admin'] as const;
    for (const [role, count] of [
      ['monitor', 1],
      ['read', 2],
      ['app', 3],
      ['admin', 4],
      ['root', 4],
    ] as const) {
      const granted = levels.filter((level) => hasAccess({ ...unscoped, role }, level));
      assert.deepEqual(granted, levels.slice(0, count), role);
    }
  });

  it('is refused with the name of the role that would do', () => {
    const failure = {
      code: 'FORBIDDEN',
      problem: "'delete' needs write access, but token web has the role read",
      hint: 'use a token with the role app',
    };
    assert.throws(() => authorize({ ...unscoped, role: 'read' }, definition, deletion('a')), { failure });
    assert.match(JSON.stringify(missingAccess(unscoped, 'drain', 'admin')), /with the role admin/);
  });

  it('may depend on the request', () => {
    assert.equal(accessOf({ ...definition, access: () => 'admin' } as ClientDefinition, deletion()), 'admin');
  });
});

describe('a scoped token', () => {
  const cases: readonly [keys: ClientDefinition['keys'], request: object, outcome: object | 'unchanged' | 'refused'][] =
    [
      ['none', {}, 'unchanged'],
      ['user', { user: 'ann' }, 'unchanged'],
      ['named', deletion('web:1', 'web:2'), 'unchanged'],
      ['named', deletion('web:1', 'shop:1'), 'refused'],
      ['filter', { filter: {} }, { filter: { prefix: 'web:' } }],
      ['filter', { filter: { id: 'web:1' } }, { filter: { id: 'web:1', prefix: 'web:' } }],
      ['filter', { filter: { id: 'shop:1' } }, 'refused'],
      ['filter', { filter: { prefix: 'shop:' } }, 'refused'],
      ['filter', {}, 'refused'],
      ['token', { token: null }, { token: 'web' }],
      ['token', { token: 'web' }, 'unchanged'],
      ['token', { token: 'shop' }, 'refused'],
      ['token', {}, 'refused'],
      ['all', {}, 'refused'],
    ];
  for (const [keys, request, outcome] of cases) {
    it(`has ${JSON.stringify(request)} ${typeof outcome === 'string' ? outcome : 'narrowed'} if the keys are "${keys}"`, () => {
      const send = (principal: Principal) =>
        authorize(principal, { ...definition, keys } as ClientDefinition, request as Request);
      assert.equal(send(unscoped), request);
      if (outcome === 'refused')
        assert.throws(() => send(scoped), { code: 'FORBIDDEN', message: /\(prefix "web:" in database 0\)/ });
      else assert.deepEqual(send(scoped), outcome === 'unchanged' ? request : outcome);
    });
  }

  it('may use only the Redis keys in its scope', () => {
    assert.deepEqual(
      [mayUseKey(scoped, 'web:1'), mayUseKey(scoped, 'a'), mayUseKey(unscoped, 'a')],
      [true, false, true],
    );
  });

  it('does not learn the number of sessions from the status', () => {
    const response = { term: 1, nodes: [{ name: 'n1', sessions: 7 }] };
    assert.deepEqual(redact(scoped, 'status', response), { term: 1, nodes: [{ name: 'n1', sessions: null }] });
    assert.equal(redact(unscoped, 'status', response), response);
    assert.equal(redact(scoped, 'get', response), response);
  });

  it('shares no client ID with another scope', () => {
    const identity = { clientId: new Uint8Array(16), createdMs: 1, sequence: 1, lowestUnanswered: 1 };
    const idIn = (prefix: string, db: number) => scopedIdentity({ prefix, db }, identity).clientId;
    const ids = [idIn('a', 0), idIn('b', 0), idIn('b', 1), identity.clientId];
    assert.equal(new Set(ids.map(String)).size, 4);
    assert.equal(idIn('b', 1), ids[2], 'the last ID is not hashed again');
    assert.deepEqual(idIn('a', 0), ids[0]);
  });

  const listing = (prefix: string, cursor: string | null = null): RequestSink => ({
    submitWrite: () => assert.fail(),
    submitQuery(query: Query, _timeoutMs, target) {
      assert.deepEqual('filter' in query && query.filter, { prefix, user: 'ann' });
      target.reply(0, 'list', { items: [{ id: 'web:1' }], cursor });
    },
  });
  const login = storeCommand('web:2', new Uint8Array(1), {
    user: 'ann',
    userLimit: { sessions: 1, whenFull: 'drop-oldest' },
  });
  const writes: readonly [ClientCommand, type: string, cursor: string | null, isComplete: boolean][] = [
    [{ type: 'delete-by-user', user: 'ann' }, 'scoped-delete', null, false],
    [login, 'scoped-write', null, true],
    [login, 'scoped-write', 'more', false],
  ];
  for (const [command, type, cursor, isComplete] of writes) {
    it(`logs a ${command.type} with ${isComplete ? 'a complete' : 'an incomplete'} list of the user's sessions in its scope`, async () => {
      const sink = listing('web:', cursor);
      const [body, users] = [new Uint8Array(1), [{ user: 'ann', ids: ['web:1'], isComplete }]];
      const expected = { type, ...scope, users, operationCode: operationCodes[command.type], body };
      const confinement = confinementOf(command, scope, () => false) ?? assert.fail();
      assert.deepEqual(await scopedCommand(sink, confinement, expected.operationCode, body, 1_000), expected);
    });
  }

  for (const [prefix, listed] of [
    ['web:shop:', 'web:shop:'],
    ['w', 'web:'],
  ] as const) {
    it(`lists only the sessions that count towards a limit with the prefix ${prefix}`, async () => {
      const userLimit = { sessions: 1, whenFull: 'reject', prefix } as const;
      const command = storeCommand('web:shop:1', new Uint8Array(1), { user: 'ann', userLimit });
      const confinement = confinementOf(command, scope, () => false) ?? assert.fail();
      const { users, prefixLimits } = await scopedCommand(listing(listed), confinement, 1, new Uint8Array(1), 1_000);
      const lists = [{ prefix, user: 'ann', ids: ['web:1'], isComplete: true }];
      assert.deepEqual([users, prefixLimits], [[], { isScoped: true, lists }]);
      const unscoped = [false, true].map((isCrowded) => confinementOf(command, undefined, () => isCrowded)?.lists);
      assert.deepEqual(unscoped, [undefined, [{ prefix, user: 'ann' }]]);
    });
  }
});
