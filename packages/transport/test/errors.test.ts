// Tier: short
import assert from 'node:assert/strict';
import { runInNewContext } from 'node:vm';
import { abortedDialError, dialProblemOf } from '../src/errors.ts';

describe('the cause of a failed dial', () => {
  it('is reported even if Node.js errors have other classes, as in Jest', () => {
    const refused: unknown = runInNewContext(`new AggregateError([new Error('connect ECONNREFUSED ::1:1')])`);
    assert.equal(dialProblemOf(refused), 'connection refused (IPv6)');
    const reason: unknown = runInNewContext(`Object.assign(new Error('late'), { name: 'TimeoutError' })`);
    assert.equal(abortedDialError('a:1', AbortSignal.abort(reason), undefined).code, 'UNREACHABLE');
  });

  it('names the address family that the host has no route for', () => {
    const problem = (address: string) => dialProblemOf(new Error(`connect ENETUNREACH ${address} - Local (:::0)`));
    assert.equal(problem('10.0.0.1:7400'), 'network is unreachable (IPv4)');
    assert.equal(problem('fd00::1:7400'), 'network is unreachable (IPv6)');
  });
});
