// Tier: short
import assert from 'node:assert/strict';
import {
  type CreateTokenCommand,
  checkCommand,
  REVOKED_TOKENS_MAX,
  revokedToken,
  sinceVersion,
  TOKENS_MAX,
  verifierOf,
} from '@holdfast/protocol';
import { SessionMachine } from '../src/index.ts';
import { type Driven, each, openAtVersion, options, takeSnapshot } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const conf = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

function create(name: string, fields: Partial<CreateTokenCommand> = {}): CreateTokenCommand {
  const verifier = verifierOf(Buffer.from(name));
  return { type: 'create-token', name, role: 'app', prefix: null, db: null, validMs: null, ...verifier, ...fields };
}

const open = (version = 3): Promise<Driven> => openAtVersion(version, { bootstrap: { index: 1, term: 1, conf } });

function outcome(node: Driven, timeMs: number, command: CreateTokenCommand): string {
  const reply = node.apply(timeMs, command);
  return reply.ok ? 'ok' : reply.failure.code;
}

describe('token table', () => {
  it('requires state machine version 3', async () => {
    assert.equal(outcome(await open(2), 2, create('web')), 'NOT_SUPPORTED');
  });

  it('frees a name only by expiry or revocation', async () => {
    const node = await open();
    node.done(10, create('web', { validMs: 100 }));
    assert.equal(outcome(node, 109, create('web')), 'VALIDATION');
    assert.equal(outcome(node, 110, create('web')), 'ok');
    assert.deepEqual(node.done(111, { type: 'revoke-token', name: 'web' }), { revoked: true });
    assert.deepEqual(node.done(111, { type: 'revoke-token', name: 'web' }), { revoked: false });
    node.done(112, create('web', { db: 2 }));
    assert.deepEqual(node.machine.tokens.list(), [
      { name: 'web', role: 'app', prefix: null, db: 2, createdAt: 112, expiresAt: null },
    ]);
  });

  it('lists a token that reuses an expired name as the newest', async () => {
    const node = await open();
    node.applyAll(10, [create('a', { validMs: 1 }), create('b')]);
    node.done(11, create('a'));
    assert.deepEqual(
      node.machine.tokens.list().map(({ name }) => name),
      ['b', 'a'],
    );
  });

  it('is bounded, and evicts only expired tokens', async () => {
    const node = await open();
    for (let i = 0; i < TOKENS_MAX; i++) node.done(10, create(`t${i}`, { validMs: i === 7 ? 10 : null }));
    assert.equal(outcome(node, 19, create('more')), 'VALIDATION');
    assert.equal(outcome(node, 20, create('more')), 'ok');
    assert.deepEqual([node.machine.tokens.list().length, node.machine.tokens.get('t7')], [TOKENS_MAX, undefined]);
  });

  it('is part of snapshots and the state hash, but not of full backups', async () => {
    const [node, other] = [await open(), await open()];
    node.done(10, create('web', { prefix: 'a:' }));
    other.done(10, create('web', { prefix: 'b:' }));
    assert.notEqual(node.machine.stateHash(), other.machine.stateHash());
    const { chunks } = await takeSnapshot(node.machine);
    const member = await SessionMachine.install(new TinyEngine(), each(chunks), options);
    assert.deepEqual(member.tokens.get('web'), node.machine.tokens.get('web'));
    const backup = await node.machine.snapshotChunks({ withoutMembers: true });
    const restored = await SessionMachine.install(new TinyEngine(), backup.chunks, options);
    await backup.release();
    assert.deepEqual(restored.tokens.list(), []);
  });

  it('refuses invalid names, scopes and verifiers', () => {
    const invalid = [
      ...['', 'root', 'Default', 'a.b', 'a\n', 'x'.repeat(49)].map((name) => create(name)),
      ...['', 'a\0', 'x'.repeat(129)].map((prefix) => create('web', { prefix })),
      create('web', { role: 'admin', prefix: 'a' }),
      create('web', { role: 'monitor', db: 0 }),
      create('web', { db: 16 }),
      create('web', { validMs: 0 }),
      create('web', { storedKey: new Uint8Array(0) }),
    ];
    for (const command of invalid) assert.throws(() => checkCommand(command), { name: 'RequestError' });
  });
});

describe('a token that has ended', () => {
  const revoke = (name: string) => ({ type: 'revoke-token', name }) as const;
  const secretOf = (text: string) => verifierOf(Buffer.from(text));
  const restoreWith = (...tokens: CreateTokenCommand[]) => {
    const revokedTokens = Buffer.concat(tokens.map(({ storedKey }) => storedKey.subarray(0, 16)));
    return { type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: null, revokedTokens } as const;
  };

  function assertRefused(node: Driven, timeMs: number, command: CreateTokenCommand): void {
    const tokens = node.machine.tokens.list();
    const reply = node.apply(timeMs, command);
    assert.deepEqual(reply.ok || reply.failure, revokedToken);
    assert.deepEqual(node.machine.tokens.list(), tokens);
  }

  it('is not created again under any name or rights, and its name can get a new secret', async () => {
    const node = await open(sinceVersion.revokedTokens);
    node.applyAll(10, [create('web'), revoke('web')]);
    for (const fields of [{}, { name: 'other' }, { role: 'read' }] as const)
      assertRefused(node, 11, create('web', fields));
    node.done(12, create('web', secretOf('new')));
    assertRefused(node, 13, create('web'));
  });

  it('is revoked by a restore whose backup has its fingerprint, but not before version 11', async () => {
    const [listed, unlisted] = [create('listed', secretOf('a')), create('unlisted', secretOf('b'))];
    const node = await open(sinceVersion.revokedTokens);
    node.applyAll(10, [listed, create('web')]);
    node.done(11, restoreWith(listed, unlisted));
    assert.deepEqual(
      node.machine.tokens.list().map(({ name }) => name),
      ['web'],
    );
    for (const token of [listed, unlisted]) assertRefused(node, 12, token);
    const held = await open(sinceVersion.revokedTokens - 1);
    assert.equal(held.failed(11, restoreWith(listed)).code, 'NOT_SUPPORTED');
    assert.throws(() => checkCommand({ ...restoreWith(), revokedTokens: new Uint8Array(17) }), /malformed/);
  });

  it('leaves no verifier in a full backup', async () => {
    const [node, token] = [await open(sinceVersion.revokedTokens), create('web')];
    node.done(10, token);
    const backup = await node.machine.snapshotChunks({ withoutMembers: true });
    const restored = await SessionMachine.install(new TinyEngine(), backup.chunks, options);
    await backup.release();
    const { storedKey, serverKey } = restored.tokens.get('web') ?? assert.fail();
    assert.deepEqual([[...storedKey], serverKey.length], [[...token.storedKey.subarray(0, 16)], 0]);
  });

  it('stays expired, also after it has made room for another', async () => {
    const node = await open(sinceVersion.revokedTokens);
    for (let i = 0; i < TOKENS_MAX; i++) node.done(10, create(`t${i}`, { validMs: i < 2 ? 10 : null }));
    assertRefused(node, 20, create('t0'));
    assertRefused(node, 20, create('t0', { name: 'other' }));
    node.done(20, create('t0', secretOf('new')));
    node.done(20, create('more'));
    node.done(20, revoke('t0'));
    for (const name of ['t0', 't1']) assertRefused(node, 21, create(name));
  });

  it('is remembered in a snapshot until 10,000 later ones have ended', async () => {
    const node = await open(sinceVersion.revokedTokens);
    const numbered = (number: number): CreateTokenCommand => {
      const storedKey = Buffer.alloc(32, `${number}.`);
      return { ...first, storedKey };
    };
    const first = create('web');
    for (let i = 0; i <= REVOKED_TOKENS_MAX; i++) node.applyAll(10, [numbered(i), revoke('web')]);
    const { chunks } = await takeSnapshot(node.machine);
    const member = await SessionMachine.install(new TinyEngine(), each(chunks), options);
    assert.equal(member.stateHash(), node.machine.stateHash());
    node.done(10, restoreWith(numbered(0), numbered(REVOKED_TOKENS_MAX)));
    for (const number of [1, REVOKED_TOKENS_MAX]) assertRefused(node, 11, numbered(number));
    node.done(11, numbered(0));
  });

  it('is forgotten before version 11, as in the previous release', async () => {
    const node = await open(sinceVersion.revokedTokens - 1);
    node.applyAll(10, [create('web'), revoke('web')]);
    assert.equal(outcome(node, 11, create('web')), 'ok');
  });
});
