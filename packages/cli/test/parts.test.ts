// Tier: short
import assert from 'node:assert/strict';
import { formatBytes } from '@holdfast/base';
import fc from 'fast-check';
import { formatRelative, printable } from '../src/format.ts';
import { address } from '../src/parse.ts';

describe('addresses', () => {
  for (const good of [
    '127.0.0.1:7400',
    'localhost:1',
    'db-1.example.com:65535',
    '[::1]:7400',
    '/ip4/127.0.0.1/tcp/7400',
    '/dns4/db.example/tcp/7400/p2p/12D3KooWJq8Zb1C5m',
  ]) {
    it(`take ${good}`, () => assert.equal(address('--node', good), good));
  }
  for (const bad of [
    '',
    'localhost',
    ':7400',
    'a:0',
    'a:65536',
    '::1:7400',
    '1.2.3:7400',
    'a b:1',
    '/ip4/1.2.3.4',
    '/udp/1',
  ]) {
    it(`refuse ${bad === '' ? 'nothing' : bad}`, () =>
      assert.throws(() => address('--node', bad), { code: 'VALIDATION' }));
  }
});

describe('formatting for display', () => {
  it('name distances in one unit', () => {
    assert.deepEqual(
      [0, 59_999, -60_000, 7_200_000, -90_000_000].map((distanceMs) => formatRelative(1e12 + distanceMs, 1e12)),
      ['now', 'in 59s', '1m ago', 'in 2h', '1d ago'],
    );
  });

  it('name sizes in one unit', () => {
    assert.deepEqual([0, 1023, 1024, 1_572_864].map(formatBytes), ['0 B', '1023 B', '1.0 KiB', '1.5 MiB']);
  });

  it('leave no control character, whatever the text', () => {
    fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => !/[\p{Cc}\u202e]/u.test(printable(text))));
  });
});
