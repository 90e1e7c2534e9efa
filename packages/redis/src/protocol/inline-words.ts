/** Inline commands: a line as people type it, with words in quotes where they hold spaces or special bytes. */

const doubleQuoted = /"((?:[^"\\]|\\.)*)"/s;
/** Within single quotes, only a quote can be escaped. */
const singleQuoted = /'((?:[^'\\]|\\'|\\(?!'))*)'/;
/** ASCII white space or NUL. `\s` would also match 0xA0, which is a byte of many UTF-8 characters. */
const space = /[ \t-\r\0]+/;
const leadingSpace = new RegExp(`^${space.source}`);
/** As in Redis, a vertical tab or form feed does not end an unquoted word. The lookahead prevents backtracking. */
const unquoted = /([^ \t\n\r\0"']*)(?![^ \t\n\r\0"'])/;
/** Plain characters, an optional quoted part, and the space after them. No alternatives overlap, so matching is linear. */
const word = new RegExp(
  `${unquoted.source}(?:${doubleQuoted.source}|${singleQuoted.source})?(?:${space.source}|$)`,
  'sy',
);
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

/** Splits a line into words. Undefined if a quote is unclosed, or text directly follows a closing quote. */
export function inlineWords(line: Buffer): Buffer[] | undefined {
  // Latin-1 preserves arbitrary bytes.
  const text = line.toString('latin1').replace(leadingSpace, '');
  const words: Buffer[] = [];
  word.lastIndex = 0;
  while (word.lastIndex < text.length) {
    const [, plain, inDouble, inSingle] = word.exec(text) ?? [];
    if (plain === undefined) return undefined;
    const quoted = inDouble?.replace(/\\(x[0-9a-fA-F]{2}|.)/gs, unescaped) ?? inSingle?.replaceAll("\\'", "'") ?? '';
    words.push(Buffer.from(plain + quoted, 'latin1'));
  }
  return words;
}

/** @param code the text after the backslash */
function unescaped(_match: string, code: string): string {
  return code.length === 1 ? (escapes[code] ?? code) : String.fromCharCode(Number.parseInt(code.slice(1), 16));
}
