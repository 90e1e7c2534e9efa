/** Just enough of ASN.1's DER for certificates: an element is a tag, a length and its content. */

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectId: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  /** The base of context-specific tags. Add the tag number to it. */
  context: 0xa0,
} as const;

export interface Element {
  readonly tag: number;
  readonly content: Uint8Array;
  /** The encoded element, including its tag and length. */
  readonly whole: Uint8Array;
}

export function encode(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const content = Buffer.concat(parts);
  const digits: number[] = [];
  for (let left = content.length; left > 0; left = Math.floor(left / 256)) digits.unshift(left % 256);
  const head = content.length < 0x80 ? [tag, content.length] : [tag, 0x80 + digits.length, ...digits];
  return Buffer.concat([Buffer.from(head), content]);
}

/** Decodes consecutive elements. @throws {RangeError} if the bytes are malformed */
export function decode(bytes: Uint8Array): Element[] {
  const elements: Element[] = [];
  for (let start = 0; start < bytes.length;) {
    const tag = bytes[start] ?? 0;
    let at = start + 1;
    let length = bytes[at++] ?? 0xff;
    if (length >= 0x80) {
      const digits = bytes.subarray(at, at + length - 0x80);
      // No certificate comes near 2^24 bytes.
      if (digits.length !== length - 0x80 || digits.length === 0 || digits.length > 3) throw malformed();
      at += digits.length;
      length = digits.reduce((sum, digit) => sum * 256 + digit, 0);
    }
    const end = at + length;
    if (end > bytes.length) throw malformed();
    elements.push({ tag, content: bytes.subarray(at, end), whole: bytes.subarray(start, end) });
    start = end;
  }
  return elements;
}

function malformed(): RangeError {
  return new RangeError('the certificate is malformed');
}
