// Tier: short
import assert from 'node:assert/strict';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { Client, type ClientOptions, isRequestError } from '../src/index.ts';
import { settingsOf } from '../src/options.ts';

describe('client options', () => {
  it('refuses a value in place of the options, which the call would otherwise ignore', async () => {
    await using client = new Client({ nodes: `127.0.0.1:${await freePort()}`, timeoutMs: 100 });
    const calls = [
      () => client.store('a', 1, 60_000 as never),
      () => client.touch('a', 60_000 as never),
      () => client.increment('a', 'n', 2 as never),
      () => client.delete('a', ['b'] as never),
      () => client.store('a', 1, new Date() as never),
      () => client.deleteByUser('ann', 'kept' as never),
      () => client.deleteByUser('ann', new Set(['kept']) as never),
      () => client.deleteByUser('ann', null as never),
      () => client.deleteMatching({ user: 'ann' }, 5 as never),
    ];
    for (const call of calls) await assert.rejects(call(), { code: 'VALIDATION', message: /in place of the options/ });
  });

  for (const [nodes, addresses] of [
    ['127.0.0.1:7400', ['127.0.0.1:7400']],
    ['a:1, b:2', ['a:1', 'b:2']],
    [[' b:2', 'b:2'], ['b:2']],
    [
      ['localhost', '[::1]'],
      ['localhost:7400', '[::1]:7400'],
    ],
    [['[::1]:7401'], ['[::1]:7401']],
    [['/ip4/127.0.0.1/tcp/7400'], ['/ip4/127.0.0.1/tcp/7400']],
  ] as const) {
    it(`nodes: ${JSON.stringify(nodes)} is parsed as intended`, () => {
      assert.deepEqual(settingsOf({ nodes }).nodes.ranked, addresses);
    });
  }

  for (const [options, problem, hint] of [
    [undefined, /^nodes is undefined$/, /127\.0\.0\.1:7400/],
    [{}, /^nodes is undefined$/, /127\.0\.0\.1:7400/],
    [{ nodes: [] }, /^no node address was specified$/, /127\.0\.0\.1:7400/],
    [{ nodes: '' }, /^the address of a node is ""$/, /host:port/],
    [{ nodes: [undefined] }, /^the address of a node is undefined$/, /host:port/],
    [{ nodes: 7400 }, /^nodes is 7400$/, /127\.0\.0\.1:7400/],
    [
      { nodes: 'http://node-1:7400/x' },
      /"http:\/\/node-1:7400\/x", but URLs are not supported$/,
      /host:port: node-1:7400$/,
    ],
    [{ nodes: '::1:7400' }, /"?::1:7400"?: write an IPv6 address as \[address\]:port$/, /\[::1\]:7400/],
    [{ nodes: 'a:0' }, /^the address of a node is "a:0"$/, /port/],
    [{ nodes: 'a:b' }, /a:b/, /host:port/],
    [{ nodes: 'a', timeoutMs: Number.NaN }, /^the timeout is NaN ms$/, /positive number/],
    [{ nodes: 'a', timeoutMs: '5s' }, /^the timeout is 5s ms$/, /positive number/],
    [{ nodes: 'a', inFlightMax: 0 }, /^inFlightMax is 0$/, /at least 1/],
    [{ nodes: 'a', token: ' \n' }, /^the token is empty$/, /access token or the root secret/],
    [{ nodes: 'a', token: 5 }, /^the token must be a string or a Uint8Array$/, /access token or the root secret/],
  ] as const) {
    it(`new Client(${JSON.stringify(options)}) is refused at once, with a hint`, () => {
      assert.throws(
        () => new Client(options as unknown as ClientOptions),
        (error) => {
          assert.ok(isRequestError(error) && error.failure.code === 'VALIDATION', String(error));
          assert.match(error.failure.problem, problem);
          assert.match(error.failure.hint, hint);
          return true;
        },
      );
    });
  }

  it('a token is the same as text and as bytes', () => {
    const { token } = settingsOf({ nodes: 'a', token: 'secret\n' });
    assert.deepEqual(token(), [Buffer.from('secret')]);
  });
});
