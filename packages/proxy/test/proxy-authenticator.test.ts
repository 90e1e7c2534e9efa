// Tier: short
import assert from 'node:assert/strict';
import { type AuditLog, passwordCredential } from '@holdfast/frontend';
import { type Failure, formatToken, RequestError } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { type ProxyContext, ProxyCounters, type ProxySettings } from '../src/context.ts';
import { ProxyAuthenticator } from '../src/proxy-authenticator.ts';
import { needsNoPassword } from '../src/upstream.ts';
import type { Upstreams } from '../src/upstreams.ts';

const [local, remote] = [
  { address: 'here', isLocal: true },
  { address: 'there', isLocal: false },
];
const token = Buffer.from(formatToken('web', new Uint8Array(32)));
const localToken = () => token;
const wrong: Failure = { code: 'NOT_AUTHORISED', problem: 'wrong', hint: '' };
const outage: Failure = { code: 'NO_QUORUM', problem: 'no leader' };

/** A proxy whose nodes answer every password with `failure`, or accept it. */
function proxyOf(settings: Partial<ProxySettings>, failure?: Failure) {
  const asked: unknown[] = [];
  const audited: unknown[][] = [];
  const upstream = { connections: new Set() };
  const upstreams = {
    confirmed: (secret: unknown) => (failure === undefined && asked.includes(secret) ? upstream : undefined),
    async confirm(secret: unknown) {
      asked.push(secret);
      if (failure !== undefined) throw new RequestError(failure);
      return upstream;
    },
    principalOf: (_upstream: unknown, address: string) => ({ name: 'web', address }),
    of: () => upstream,
  };
  const context = { clock: new ManualClock(), counters: new ProxyCounters() };
  const authenticator = new ProxyAuthenticator(
    context as unknown as ProxyContext,
    { nodes: ['node:7400', '127.0.0.1:7400'], log: () => {}, ...settings },
    upstreams as unknown as Upstreams,
    { refusal: (name: unknown, address: string) => audited.push([name, address]) } as unknown as AuditLog,
  );
  const logIn = async (caller = remote, passwords = [token]) =>
    authenticator.authenticate(caller, passwords.map(passwordCredential));
  return { authenticator, logIn, asked, audited, ...upstream, ...context };
}

describe("a proxy's caller without a password", () => {
  const cases = [
    ['a node on loopback', {}, ['loopback']],
    ['only distant nodes', { nodes: ['node:7400'] }, []],
    ['a local token', { nodes: ['node:7400'], localToken }, ['loopback', 'socket']],
  ] as const;
  for (const [name, settings, expected] of cases) {
    it(`is admitted through [${expected}] by a proxy with ${name}, once the nodes agree`, async () => {
      const { authenticator, asked } = proxyOf(settings);
      assert.equal(authenticator.anonymous(local), undefined);
      await authenticator.anonymousCheck.run();
      await authenticator.anonymousCheck.run();
      const admitted = ['loopback', 'network', 'socket'].filter((route) => {
        if (route === 'socket') authenticator.isOnUnixSocket = true;
        return authenticator.anonymous(route === 'loopback' ? local : remote)?.principal.name === 'web';
      });
      assert.deepEqual([admitted, asked.length], [expected, 1]);
    });
  }

  it('leaves an audit record only if the nodes refuse the local token', async () => {
    const proxies = [proxyOf({}, wrong), proxyOf({ localToken }, wrong)];
    for (const { authenticator } of proxies) await authenticator.anonymousCheck.run();
    assert.deepEqual(
      proxies.map(({ audited }) => audited),
      [[], [[null, 'the local token']]],
    );
  });

  it('is asked to retry during an outage', () =>
    assert.rejects(proxyOf({}, outage).authenticator.anonymousCheck.run(), /LOADING/));
});

describe("a password of a proxy's caller", () => {
  it('is checked by the nodes once, and its connection is watched until it ends', async () => {
    const { authenticator, logIn, asked, connections, clock } = proxyOf({});
    const grant = await logIn();
    assert.deepEqual([await logIn(), asked], [grant, [token]]);
    assert.ok(grant.verifier !== undefined && authenticator.clock === clock);
    const stop = authenticator.watch(grant, () => {});
    assert.equal(connections.size, 1);
    stop();
    assert.equal(connections.size, 0);
  });

  it('is refused, counted and audited if it is wrong, empty or missing', async () => {
    const { logIn, asked, audited, counters } = proxyOf({}, wrong);
    for (const passwords of [[token], [Buffer.alloc(0)], []])
      await assert.rejects(logIn(local, passwords), { code: 'NOT_AUTHORISED' });
    assert.deepEqual([asked, counters.refusedPasswords], [[token], 3]);
    assert.deepEqual(
      audited,
      ['web', null, null].map((name) => [name, 'here']),
    );
  });

  it('is not called wrong during an outage', () => assert.rejects(proxyOf({}, outage).logIn(), /LOADING/));

  it('gives no access to data if the nodes check no passwords', async () => {
    const { logIn } = proxyOf({}, needsNoPassword);
    const { principal, verifier } = await logIn(local);
    assert.deepEqual([principal.role, verifier], ['monitor', undefined]);
    await assert.rejects(logIn(remote), { code: 'NOT_AUTHORISED' });
  });
});
