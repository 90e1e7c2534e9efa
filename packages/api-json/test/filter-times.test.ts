// Tier: short
import assert from 'node:assert/strict';
import { inLogTime, parseFilterTime } from '../src/filter-times.ts';

const parse = (text: string) => parseFilterTime(text, 'createdBefore', 'the time');

describe('a time in a filter', () => {
  it('is refused if it is a date without separators, in any order and with any precision', () => {
    for (let timeMs = Date.UTC(2020, 0, 1); timeMs < Date.UTC(2040, 0, 1); timeMs += 5 * 86_400_000 + 3_661_000) {
      const [year = '', month, day, ...clock] = new Date(timeMs).toISOString().slice(0, 19).split(/\D/);
      for (const date of [
        `${year}${month}${day}`,
        `${day}${month}${year}`,
        `${month}${day}${year}`,
        `${year.slice(2)}${month}${day}`,
      ]) {
        for (const text of [0, 1, 2, 3].map((parts) => date + clock.slice(0, parts).join('')))
          assert.throws(() => parse(text), /counts as milliseconds since 1970, which is \d{4}-/, text);
      }
    }
  });

  it('is refused in another unit, or with a digit too few or too many', () => {
    for (const text of [
      '2027',
      '30',
      '1798955341',
      '179895534112',
      '17989553411234',
      '1798955341123456',
      '1798955341.5',
    ])
      assert.throws(() => parse(text), { code: 'VALIDATION' }, text);
  });

  it('is accepted in milliseconds, and in the forms that mean "always"', () => {
    const always = [0, 1, 1e12, 1e13, 1e14, 9_999_999_999_999, 999_999_999_999_999, 99_991_231_235_959, 2 ** 48 - 1];
    const dates = [
      '1990-01-01',
      '2027-01-03T05:29:01Z',
      '2100-01-01',
      '3000-01-01',
      '9999-12-31',
      '9999-12-31T23:59:59Z',
      '3000-01-01T00:00+01:00',
      '9999-12-31T00:00+05:30',
      '9999-12-31T23:59:59-08:00',
    ];
    for (const timeMs of [...always, ...dates.map(Date.parse)]) assert.equal(parse(`${timeMs}`), timeMs);
  });

  it('may have its zone as date and PostgreSQL print it', () => {
    for (const zone of ['+01:00', '+0100', '+01', ' +0100', ',000000000+01:00', '.000000+01'])
      assert.equal(parse(`2026-11-23 07:20:00${zone}`), Date.UTC(2026, 10, 23, 6, 20), zone);
    for (const time of ['06:20 UTC', '06:20Z', '06:20', '00:50-0530'])
      assert.equal(parse(`2026-11-23T${time}`), Date.UTC(2026, 10, 23, 6, 20), time);
    for (const zone of ['+1', '+010', '+01:', '+2500', ' 01:00', ' CET'])
      assert.throws(() => parse(`2026-11-23T07:20:00${zone}`), /is not a time/, zone);
  });

  it("is converted to the cluster's clock, on which 0 remains the beginning", () => {
    const filter = { createdAfter: 0, createdBefore: 10_000, accessedAfter: { agoMs: 300 } };
    const expected = { createdAfter: 0, createdBefore: 12_027, accessedAfter: 4_700 };
    assert.deepEqual(
      inLogTime(filter, -2_027, () => 5_000),
      expected,
    );
  });
});
