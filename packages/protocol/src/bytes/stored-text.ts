/**
 * Reversibly escapes any JavaScript string as well-formed Unicode. A lone surrogate, such as `'🎉'.slice(0, 1)`, has no
 * UTF-8 form, so it is stored as two characters. The first is U+FFFD, which programs display for a lone surrogate
 * anyway. The second is the private-use character 0x100000 + surrogate. So U+D83C becomes U+FFFD U+10D83C.
 *
 * The escape U+FFFD U+10E000 decodes to an empty string. It marks special keys: see `DEEPER_KEY` and `storedName`.
 */

const REPLACEMENT_CHARACTER = '\ufffd';
const EMPTY_ESCAPE = `${REPLACEMENT_CHARACTER}\u{10e000}`;
const ESCAPE_BASE = 0x10_0000;

/** In session data, a subtree beyond the nesting limit is encoded separately, and stored as `{ [DEEPER_KEY]: bytes }`. */
export const DEEPER_KEY = EMPTY_ESCAPE;

/** Matches lone surrogates, and characters that would be mistaken for the second half of an escape. */
const needsEscape = /\p{Surrogate}|(?<=\ufffd)[\u{10d800}-\u{10e000}]/gu;
const escapes = /\ufffd([\u{10d800}-\u{10e000}])/gu;

export function storedText(text: string): string {
  return text.isWellFormed() && !text.includes(REPLACEMENT_CHARACTER) ? text : text.replace(needsEscape, escapesOf);
}

/**
 * Escapes a field name. `__proto__` is escaped too, because servers reject that name and msgpackr treats it specially.
 * A non-string is returned unchanged, for validation to refuse.
 */
export function storedName(name: string): string {
  if (typeof name !== 'string') return name;
  return name === '__proto__' ? name + EMPTY_ESCAPE : storedText(name);
}

export function originalText(stored: string): string {
  if (!stored.includes(REPLACEMENT_CHARACTER)) return stored;
  return stored.replace(escapes, (sequence, character: string) =>
    sequence === EMPTY_ESCAPE ? '' : String.fromCharCode((character.codePointAt(0) ?? 0) - ESCAPE_BASE),
  );
}

function escapesOf(character: string): string {
  let text = '';
  for (let at = 0; at < character.length; at += 1) {
    text += REPLACEMENT_CHARACTER + String.fromCodePoint(ESCAPE_BASE + character.charCodeAt(at));
  }
  return text;
}
