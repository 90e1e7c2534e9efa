// Tier: short
import assert from 'node:assert/strict';
import { formatDuration } from '@holdfast/base';
import fc from 'fast-check';
import { parseDurationMs, parseSizeBytes, parseTimeMs } from '../src/index.ts';

describe('durations and sizes', () => {
  for (const [text, durationMs] of [
    ['500ms', 500],
    ['30s', 30_000],
    ['15m', 900_000],
    ['12h', 43_200_000],
    ['7d', 604_800_000],
    ['1.5h', 5_400_000],
    ['1h30m', 5_400_000],
    ['1m0.5s', 60_500],
    ['10000us', 10],
    ['0.1ms', 1],
    ['0s', 0],
    ['0', 0],
  ] as const) {
    it(`${text} is ${durationMs} ms`, () => assert.equal(parseDurationMs(text), durationMs));
  }

  for (const text of ['', '5', '-5s', '5 s', 's', '1e3s', '5S', '99999999999999999d', 'Infinity', '1h30']) {
    it(`${JSON.stringify(text)} is not a duration`, () => {
      assert.throws(() => parseDurationMs(text, '--ttl'), { message: /^--ttl .* is not a duration$/ });
    });
  }

  for (const [text, sizeBytes] of [
    ['0', 0],
    ['1500', 1_500],
    ['10k', 10_240],
    ['10K', 10_240],
    ['4M', 4_194_304],
    ['1.5m', 1_572_864],
    ['2G', 2_147_483_648],
    ['100b', 100],
    ...['512MB', '512mb', '512Mi', '512MiB'].map((text) => [text, 536_870_912] as const),
    ['1Ti', 2 ** 40],
  ] as const) {
    it(`${text} is ${sizeBytes} bytes`, () => assert.equal(parseSizeBytes(text), sizeBytes));
  }

  for (const text of ['', '-1', '4iB', '4MBs', 'k', '1 k', '0x10']) {
    it(`${JSON.stringify(text)} is not a size`, () =>
      assert.throws(() => parseSizeBytes(text), { code: 'VALIDATION' }));
  }

  it('are printed so that they read back the same', () => {
    fc.assert(
      fc.property(fc.nat(), (value) => {
        assert.equal(parseDurationMs(formatDuration(value)), value);
      }),
    );
    assert.deepEqual([formatDuration(90_000), formatDuration(3_600_000)], ['90s', '1h']);
  });

  it('refuse a day that the month does not have', () => {
    for (const text of ['2027-02-31', '2027-02-29T10:00Z', '2027-04-31 23:30-05:00', '2027-01-00', '2027-13-01'])
      assert.throws(() => parseTimeMs(text, '--at'), /is not a time/, text);
    assert.equal(parseTimeMs('2028-02-29T23:30-05:00', '--at'), Date.UTC(2028, 2, 1, 4, 30));
  });
});
