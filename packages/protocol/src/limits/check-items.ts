import { valueLimits } from '../bytes/decode-value.ts';
import { readLength, scanValue, tooManyItems } from '../bytes/pack.ts';
import { invalid } from '../errors.ts';
import { legacyLimits, limits } from './limits.ts';

const ARRAY32 = 0xdd;
const MAP32 = 0xdf;
const HINT = 'split it over several keys';

/**
 * Limits the item count of a map or array over 1 MiB, to bound its decoding time. Smaller data always decodes quickly.
 * @throws {RequestError} VALIDATION
 */
export function checkItems(data: Uint8Array): void {
  if (data.length <= legacyLimits.valueBytesMax) return;
  const token = data[0] ?? 0;
  const isCollection = (token >= 0x80 && token <= 0x9f) || (token >= 0xdc && token <= MAP32);
  if (!isCollection) return;
  const members = token === ARRAY32 || token === MAP32 ? readLength(data, 1, 4) : 0;
  if (members > limits.largeValueMembersMax) {
    throw invalid(
      `the value has ${members} fields or members; over 1 MiB the limit is ${limits.largeValueMembersMax}`,
      HINT,
    );
  }
  if (scanValue(data, 0, valueLimits) === tooManyItems(limits.valueItemsMax)) {
    throw invalid(`the value has more than ${limits.valueItemsMax} items`, HINT);
  }
}
