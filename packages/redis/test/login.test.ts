// Tier: short
import assert from 'node:assert/strict';
import { formatToken, verifierOf } from '@holdfast/protocol';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { systemClock } from '../../node/src/system-clock.ts';
import { Login } from '../src/connection/login.ts';

describe('AUTH with a token', () => {
  it('waits for a starting node, unless the client has another to try', async () => {
    const token = Buffer.from(formatToken('web', new Uint8Array(32)));
    const record = { name: 'web', role: 'app', prefix: null, db: null, createdAt: 0, expiresAt: null } as const;
    const authenticator = authenticatorOf(Buffer.from('root'), { clock: systemClock });
    const login = new Login(authenticator, { address: 'a:1', isLocal: false }, () => {});
    await assert.rejects(login.authenticate('web', token, 0), { code: 'NOT_READY' });
    const waiting = login.authenticate('web', token);
    authenticator.useTokens({
      find: () => ({ ...record, ...verifierOf(token) }),
      nowMs: () => 0,
      sync: async () => {},
    });
    await waiting;
    assert.equal(login.principal?.name, 'web');
  });
});
