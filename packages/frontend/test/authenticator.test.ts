// Tier: short
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  clientAuthCode,
  definitionOf,
  formatToken,
  handshakeAuthCode,
  nodeAuthCode,
  type Operation,
  operationCodes,
  type Request,
  RequestError,
  type TokenRecord,
  timeouts,
  verifierOf,
  verifyClientAuthCode,
} from '@holdfast/protocol';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { authorize, type ClientDefinition } from '../src/authorization/authorize.ts';
import {
  type Authenticator,
  type AuthenticatorOptions,
  type Grant,
  invalidCredential,
  passwordCredential,
} from '../src/index.ts';

const root = Buffer.from('the root secret');
const local = { address: '127.0.0.1:1', isLocal: true, acceptsUnconfirmed: true };
const refused = { code: 'NOT_AUTHORISED' };

describe('authenticator', () => {
  let clock: ManualClock;
  let authenticator: Authenticator;
  /** The leader's table, and this node's copy. */
  let committed: Map<string, TokenRecord>;
  let applied: Map<string, TokenRecord>;
  let hasQuorum: boolean;
  let ended: string[];

  beforeEach(() => start());

  function start(options: Partial<AuthenticatorOptions> = {}): void {
    clock = new ManualClock();
    committed = new Map();
    applied = new Map();
    hasQuorum = true;
    ended = [];
    authenticator = authenticatorOf(root, { clock, ...options });
    authenticator.useTokens({
      find: (name) => applied.get(name),
      nowMs: () => clock.monotonicMs(),
      sync: async () => {
        if (!hasQuorum) throw new RequestError({ code: 'TIMEOUT', timeoutMs: 1 });
        applied = new Map(committed);
      },
    });
  }

  function create(name: string, fields: Partial<TokenRecord> = {}): Buffer {
    const token = Buffer.from(formatToken(name, randomBytes(32)));
    committed.set(name, {
      name,
      role: 'app',
      prefix: null,
      db: null,
      createdAt: 0,
      expiresAt: null,
      ...verifierOf(token),
      ...fields,
    });
    return token;
  }

  async function connect(...passwords: Uint8Array[]): Promise<Grant> {
    const grant = await authenticator.authenticate(local, passwords.map(passwordCredential));
    authenticator.watch(grant, ({ code }) => ended.push(`${grant.principal.name} ${code}`));
    return grant;
  }

  it('gives a local caller with a token only the rights of that token', async () => {
    assert.equal((await connect()).principal.role, 'root');
    const { principal } = await connect(create('web', { prefix: 'web:' }));
    assert.deepEqual(principal, { name: 'web', role: 'app', scope: { prefix: 'web:', db: 0 }, address: local.address });
    await assert.rejects(connect(Buffer.from(formatToken('web', randomBytes(32)))), refused);
  });

  it('catches up before it refuses a token, and ends connections of an earlier token of that name', async () => {
    const first = create('web');
    await connect(first);
    await connect(create('web'));
    await clock.pass(200);
    assert.deepEqual(ended, ['web NOT_AUTHORISED']);
    await assert.rejects(connect(first), refused);
  });

  it('catches up before it trusts an old table', async () => {
    const token = create('web');
    await authenticator.authenticate(local, [passwordCredential(token)]);
    committed.clear();
    await clock.pass(10_000);
    await assert.rejects(connect(token), refused);
  });

  it('ends connections when their token expires', async () => {
    const token = create('web', { expiresAt: clock.monotonicMs() + 1_000 });
    await connect(token);
    await clock.pass(999);
    assert.deepEqual(ended, []);
    await clock.pass(1);
    assert.deepEqual([ended, clock.pending], [['web NOT_AUTHORISED'], 0]);
    await assert.rejects(connect(token), refused);
  });

  it("lets a token's writes be proposed only while a recent table shows it to be valid", async () => {
    assert.equal(authenticator.senderOf(await connect(root)), undefined);
    const sender = authenticator.senderOf(await connect(create('web')));
    assert.deepEqual([sender?.hasStrictTimeout, sender?.validity?.(1)], [true, 1 + timeouts.requestMs]);
    clock.monotonicMs = () => 1e9;
    assert.equal(sender?.validity?.(2), 'later');
    applied.clear();
    assert.equal(sender?.validity?.(3), 'never');
  });

  it('without a quorum, accepts tokens for a grace period, and then only root and monitors', async () => {
    const [web, monitor] = [create('web'), create('ops', { role: 'monitor' })];
    for (const password of [web, monitor, root]) await connect(password);
    hasQuorum = false;
    await assert.rejects(connect(create('unknown')), { code: 'NO_QUORUM' });
    await clock.pass(9_000);
    assert.deepEqual(ended, []);
    await clock.pass(1_000);
    assert.deepEqual(ended, ['web NO_QUORUM']);
    await assert.rejects(connect(web), { code: 'NO_QUORUM' });
    await connect(monitor);
    await connect(root);
    hasQuorum = true;
    await connect(web);
  });

  const callers = [
    ['remote', 'a', 'remote', 'nothing', 'a token is required'],
    ['remote', 'a', 'remote', 'the secret', 'root'],
    ['remote', 'a', 'local', 'another secret', 'the token is not valid for this cluster'],
    ['always', 'a', 'local', 'nothing', 'a token is required'],
    ['remote', 'no', 'local', 'the secret', 'local'],
    ['remote', 'no', 'local', 'a token', 'this node is starting'],
    ['remote', 'no', 'remote', 'the secret', 'this node accepts only local connections'],
  ] as const;
  for (const [mode, secret, place, given, expected] of callers) {
    it(`in the mode ${mode} with ${secret} root secret, answers "${expected}" to a ${place} caller with ${given}`, async () => {
      const passwords = {
        nothing: [],
        'the secret': [root],
        'another secret': [Buffer.from('x')],
        'a token': [create('web')],
      };
      const node = authenticatorOf(secret === 'a' ? root : undefined, { mode });
      const caller = { address: 'a', isLocal: place === 'local' };
      const logIn = async () =>
        (await node.authenticate(caller, passwords[given].map(passwordCredential))).principal.name;
      assert.equal(await logIn().catch((error) => error.failure.problem), expected);
    });
  }

  it('reports a refusal with the name that the caller has claimed', async () => {
    const refusals: object[] = [];
    start({ onRefusal: (refusal) => refusals.push(refusal) });
    const credentials = [passwordCredential(Buffer.from(formatToken('web', randomBytes(32)))), invalidCredential];
    await assert.rejects(async () => authenticator.authenticate(local, credentials), refused);
    const problem = 'the token web is invalid, expired or revoked';
    assert.deepEqual(refusals, [{ address: local.address, tokenName: 'web', problem }]);
  });

  it('limits a token to its database, and leaves one without a scope unlimited', async () => {
    assert.deepEqual((await connect(create('cache', { db: 2 }))).principal.scope, { prefix: '', db: 2 });
    assert.equal((await connect(create('web'))).principal.scope, undefined);
  });

  it('answers at once from a recent table, and learns of revocations in the background', async () => {
    const credentials = [passwordCredential(create('web'))];
    await authenticator.authenticate(local, credentials);
    committed.clear();
    await clock.pass(2_000);
    assert.ok('principal' in authenticator.authenticate(local, credentials));
    await assert.rejects(async () => authenticator.authenticate(local, credentials), refused);
  });

  it("syncs the table for a token's idle connection, but not for the root's", async () => {
    const token = create('web');
    await connect(root);
    await clock.pass(200);
    assert.equal(applied.size, 0);
    await connect(token);
    committed.clear();
    await clock.pass(2_400);
    assert.deepEqual(ended, ['web NOT_AUTHORISED']);
  });

  it('polls with one timer, and only while it watches a credential', async () => {
    await connect();
    assert.equal(clock.pending, 0);
    const grant = await authenticator.authenticate(local, [passwordCredential(root)]);
    for (let round = 0; round < 2; round++) {
      const stops = [1, 2].map(() => authenticator.watch(grant, () => {}));
      assert.equal(clock.pending, 1);
      for (const stop of stops) stop();
      assert.equal(clock.pending, 0);
    }
  });

  it('asks the holders of tokens to retry while its replica restarts', async () => {
    const token = create('web');
    await connect(token);
    authenticator.useTokens(undefined);
    await clock.pass(200);
    assert.deepEqual(ended, ['web NOT_READY']);
    const starting = new RequestError({ code: 'NOT_READY', problem: 'starting' });
    authenticator.useTokens({ find: () => undefined, nowMs: () => 0, sync: () => Promise.reject(starting) });
    await assert.rejects(connect(token), starting);
  });

  describe('with a grace period for stale reads', () => {
    const noQuorum = { code: 'NO_QUORUM' };
    beforeEach(() => start({ staleReadGraceMs: 60_000 }));

    async function loseQuorum(): Promise<void> {
      await clock.pass(2_400);
      hasQuorum = false;
      await clock.pass(10_000);
    }

    it('ends connections as usual, and then allows nothing but stale reads by ID within the scope', async () => {
      const token = create('web', { prefix: 'web:' });
      await connect(token);
      await loseQuorum();
      assert.deepEqual(ended, ['web NO_QUORUM']);
      const { principal } = await connect(token);
      const send = (type: Operation, id: string, stale: boolean) => () =>
        authorize(principal, definitionOf(type) as ClientDefinition, { type, id, stale } as Request);
      for (const type of Object.keys(operationCodes) as Operation[]) {
        assert.throws(send(type, 'web:1', false), noQuorum);
        if (['get', 'meta', 'read-members'].includes(type)) {
          assert.doesNotThrow(send(type, 'web:1', true));
          assert.throws(send(type, 'other:1', true), { code: 'FORBIDDEN' });
        } else assert.throws(send(type, 'web:1', true), noQuorum);
      }
      const redis = { address: local.address, isLocal: true };
      await assert.rejects(async () => authenticator.authenticate(redis, [passwordCredential(token)]), noQuorum);
    });

    it('accepts a token that this node has not seen in use, until the period ends', async () => {
      const token = create('web');
      await clock.pass(100_000);
      await loseQuorum();
      await connect(token);
      await clock.pass(57_000);
      assert.deepEqual(ended, []);
      await clock.pass(3_200);
      assert.deepEqual(ended, ['web NO_QUORUM']);
      await assert.rejects(connect(token), noQuorum);
    });

    it('accepts no token that has expired, is known to be revoked, or is wrong', async () => {
      const [expiring, revoked] = [create('a', { expiresAt: clock.monotonicMs() + 20_000 }), create('b')];
      create('c');
      await clock.pass(400);
      committed.delete('b');
      await loseQuorum();
      await connect(expiring);
      await clock.pass(8_000);
      assert.deepEqual(ended, ['a NOT_AUTHORISED']);
      for (const token of [expiring, revoked, Buffer.from(formatToken('c', randomBytes(32)))])
        await assert.rejects(connect(token), noQuorum);
    });

    it('accepts no token after a restart without a quorum, when the age of the table is unknown', async () => {
      const token = create('web');
      [applied, hasQuorum] = [committed, false];
      await clock.pass(1_000);
      await assert.rejects(connect(token), noQuorum);
    });

    it('makes clients authenticate again when the quorum is back', async () => {
      const [valid, revoked] = [create('valid'), create('revoked')];
      await loseQuorum();
      committed.delete('revoked');
      await Promise.all([connect(valid), connect(revoked)]);
      hasQuorum = true;
      await clock.pass(600);
      assert.deepEqual(ended.sort(), ['revoked NOT_AUTHORISED', 'valid NOT_READY']);
      assert.equal((await connect(valid)).principal.isUnconfirmed, undefined);
      await assert.rejects(connect(revoked), refused);
    });

    it('gives full rights from an old table while it has a quorum', async () => {
      const token = create('web');
      await connect(token);
      const pausedUntilMs = clock.monotonicMs() + 20_000;
      clock.monotonicMs = () => pausedUntilMs;
      assert.equal((await connect(token)).principal.isUnconfirmed, undefined);
    });

    it('leaves no timer when the node stops', () => {
      authenticator.useTokens(undefined);
      assert.equal(clock.pending, 0);
    });
  });

  it('accepts two root secrets during a rotation, then ends only the connections of the old one', async () => {
    const next = Buffer.from('the next secret');
    authenticator.rootSecrets = [root, next];
    await Promise.all([connect(root), connect(next), connect(root, next)]);
    await clock.pass(200);
    assert.equal(ended.length, 0);
    authenticator.rootSecrets = [next];
    await clock.pass(200);
    assert.deepEqual(ended, ['root NOT_READY']);
    await assert.rejects(connect(root), refused);
  });

  it('does not accept a stored verifier as a password or as an auth code', async () => {
    const token = create('web');
    const verifier = verifierOf(token);
    const transcript = {
      clusterId: 'c',
      clientPeerId: 'a',
      nodePeerId: 'b',
      clientNonce: randomBytes(32),
      nodeNonce: randomBytes(32),
    };
    assert.ok(verifyClientAuthCode(verifier, clientAuthCode(token, transcript), transcript));
    assert.ok(
      !verifyClientAuthCode(verifier, clientAuthCode(token, { ...transcript, clientPeerId: 'relay' }), transcript),
    );
    const signature = handshakeAuthCode(verifier.storedKey, 'client', transcript);
    for (const key of [verifier.storedKey, verifier.serverKey]) {
      await assert.rejects(connect(key), refused);
      await assert.rejects(connect(Buffer.from(formatToken('web', key))), refused);
      const masked = key.map((byte, i) => byte ^ (signature[i] ?? 0));
      for (const forged of [
        key,
        masked,
        signature,
        clientAuthCode(key, transcript),
        nodeAuthCode(verifier, transcript),
      ]) {
        assert.ok(!verifyClientAuthCode(verifier, forged, transcript));
      }
    }
  });
});
