// Tier: short
import assert from 'node:assert/strict';
import { security } from '../src/health/security.ts';
import { clusterOf } from './clusters.ts';

/** Each argument is one node, and each letter one of its secrets. */
function findings(...secrets: string[]): string {
  const cluster = clusterOf(secrets.map((own) => ({ info: { rootSecretFingerprints: [...own] } })));
  return security
    .findings(cluster)
    .map(({ level, text }) => `${level}: ${text}`)
    .join('\n');
}

describe('security check', () => {
  it('names the members whose root secret differs', () => {
    assert.equal(findings('a', 'a', 'a'), '');
    assert.equal(findings('', '', ''), '');
    assert.match(findings('b', 'a', 'a'), /^warning: The root secret of n1 differs/);
    assert.match(findings('a', 'a', ''), /^warning: The root secret of n3 differs/);
  });

  it('gives the next step of a rotation, without a warning', () => {
    assert.match(findings('ab', 'a', 'ac'), /^notice: .* Copy the same .next file to n2 and n3 /);
    assert.match(findings('b', 'ab', 'ab'), /^notice: .* rename .* on n2 and n3\.$/);
  });

  it('reports risky settings', () => {
    const info = { authAlways: false, rootSecretWeak: true };
    assert.deepEqual(
      security.findings(clusterOf([{ info }])).map(({ code }) => code),
      ['auth-not-required', 'root-secret-weak'],
    );
  });
});
