// Tier: short
import assert from 'node:assert/strict';
import { literalStart, matches } from '../src/commands/glob.ts';
import { Channels, type Subscriber } from '../src/messages/channels.ts';
import { idOf, prefixesOf } from '../src/values/ids.ts';

describe('key patterns', () => {
  it('find a key exactly once, even if their literal start ends inside a character', () => {
    const texts = ['é', 'a€😀', '\ufeffé', '\x11\x11é'].map((text) => Buffer.from(text));
    for (const key of [...texts, Buffer.of(0xc3, 0xff), Buffer.of(0x61, 0xe2, 0x82)]) {
      for (let length = 0; length <= key.length; length += 1) {
        const found = prefixesOf(1, key.subarray(0, length)).filter((prefix) => idOf(1, key).startsWith(prefix));
        assert.equal(found.length, 1, `${length} bytes of ${key.toString('hex')}`);
      }
    }
  });

  for (const [pattern, yes, no] of [
    ['sess:*', ['sess:', 'sess:a'], ['ses', 'xsess:a']],
    ['h?llo', ['hello', 'hallo'], ['hllo', 'heello']],
    ['h[ae]llo', ['hello', 'hallo'], ['hillo']],
    ['h[^e]llo', ['hallo'], ['hello']],
    ['h[a-c]llo', ['hbllo'], ['hdllo']],
    ['a\\*b', ['a*b'], ['axb']],
    ['*a*b*', ['ab', 'xaxbx'], ['ba']],
    ['', [''], ['a']],
  ] as const) {
    it(`${JSON.stringify(pattern)} are told apart`, () => {
      for (const key of yes) assert.equal(matches(Buffer.from(pattern), Buffer.from(key)), true, key);
      for (const key of no) assert.equal(matches(Buffer.from(pattern), Buffer.from(key)), false, key);
    });
  }

  it('do not take time quadratic in their stars', () => {
    assert.equal(matches(Buffer.from(`${'a*'.repeat(40)}b`), Buffer.alloc(2_000, 'a')), false);
  });

  it('cost their subscriber its connection if they are too expensive for one message', () => {
    const channels = new Channels();
    const log: string[] = [];
    const subscribe = (name: string, patterns: readonly string[]): void => {
      const subscriber: Subscriber = {
        principal: { name, role: 'root', address: '', scope: undefined },
        push: () => log.push(`${name} received`),
        destroy: () => log.push(`${name} closed`),
      };
      for (const pattern of patterns) channels.patterns.add(subscriber, pattern);
    };
    subscribe('first', ['*a']);
    subscribe(
      'costly',
      Array.from({ length: 5 }, (_, i) => `*${'a'.repeat(1_000)}${i}`),
    );
    subscribe('last', ['*aa']);
    channels.deliver({ channel: Buffer.alloc(32_000, 'a'), message: Buffer.alloc(0), database: 0, isSharded: false });
    assert.deepEqual(log, ['first received', 'costly closed', 'last received']);
  });

  it('report the prefix that all matching keys share', () => {
    assert.equal(String(literalStart(Buffer.from('se\\*ss:*x'))), 'se*ss:');
  });
});
