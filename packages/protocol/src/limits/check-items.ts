import { valueLimits } from '../bytes/decode-value.ts';
import { readLength, scanValue, tooManyItems } from '../bytes/pack.ts';
import { invalid } from '../errors.ts';
import { legacyLimits, limits } from './limits.ts';

const array32 = 0xdd;
const map32 = 0xdf;
const hint = 'split it over several keys';

/**
 * Limits the items of a map or array over 1 MiB, to bound its decoding time. Smaller data is bounded by its size.
 * @throws {RequestError} VALIDATION
 */
export function checkItems(data: Uint8Array): void {
  if (data.length <= legacyLimits.valueBytesMax) return;
  const token = data[0] ?? 0;
  const isCollection = (token >= 0x80 && token <= 0x9f) || (token >= 0xdc && token <= map32);
  if (!isCollection) return;
  const members = token === array32 || token === map32 ? readLength(data, 1, 4) : 0;
  if (members > limits.largeValueMembersMax) {
    throw invalid(
      `the value has ${members} fields or members; over 1 MiB the limit is ${limits.largeValueMembersMax}`,
      hint,
    );
  }
  if (scanValue(data, 0, valueLimits) === tooManyItems(limits.valueItemsMax)) {
    throw invalid(`the value has more than ${limits.valueItemsMax} items`, hint);
  }
}
