// Tier: short
import assert from 'node:assert/strict';
import { computeAuthCode, verifyAuthCode } from '../src/index.ts';

const token = Uint8Array.of(1, 2, 3);

describe('auth codes', () => {
  it('are valid for the same token and parts only', () => {
    const given = computeAuthCode(token, 'client', 'peer', Uint8Array.of(9));
    assert.equal(given.length, 32);
    assert.equal(verifyAuthCode(token, given, 'client', 'peer', Uint8Array.of(9)), true);
    assert.equal(verifyAuthCode(Uint8Array.of(1, 2), given, 'client', 'peer', Uint8Array.of(9)), false);
    assert.equal(verifyAuthCode(token, given, 'node', 'peer', Uint8Array.of(9)), false);
    assert.equal(verifyAuthCode(token, given.subarray(1), 'client', 'peer', Uint8Array.of(9)), false);
    assert.equal(verifyAuthCode(token, new Uint8Array(0), 'client', 'peer', Uint8Array.of(9)), false);
  });

  it('depend on the boundaries between parts', () => {
    assert.notDeepEqual(computeAuthCode(token, 'ab', 'c'), computeAuthCode(token, 'a', 'bc'));
    assert.notDeepEqual(computeAuthCode(token, 'ab'), computeAuthCode(token, 'ab', ''));
  });

  it('never change: nodes of two versions must agree', () => {
    const hex = Buffer.from(computeAuthCode(token, 'client', 'x')).toString('hex');
    assert.equal(hex, expected);
  });
});

/** HMAC-SHA-256, key SHA-256(01 02 03), over 00000006 "client" 00000001 "x"; computed with Python's hmac. */
const expected = 'd2b93f966463623e6e5a5b1429e6531f65a0a2f045c1808c69875044853adc98';
