/** Locates JSON syntax errors, because the messages of `JSON.parse` do not always give a position. */

export interface JsonProblem {
  /** The position of the error, in UTF-16 code units. */
  readonly offset: number;
  readonly problem: string;
}

const whitespace = /[ \t\n\r]*/y;
/** Matches a string up to its closing quote or first invalid character. It cannot backtrack, as nothing follows the `*`. */
const stringStart = /"(?:[ !#-[\]-\uffff]+|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*/y;
const scalar = /(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)/y;

/** Returns the first syntax error, or undefined for valid JSON. It does not recurse, and sets no depth limit. */
export function findJsonProblem(text: string): JsonProblem | undefined {
  let at = 0;
  /** The closing brackets of the enclosing objects and arrays. */
  const open: ('}' | ']')[] = [];
  const skip = (pattern: RegExp): boolean => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match === null) return false;
    at += match[0].length;
    return true;
  };
  const fail = (expected: string): JsonProblem => ({
    offset: at,
    problem:
      at >= text.length
        ? `expected ${expected}, but the input ended`
        : `expected ${expected}, found ${shown(text, at)}`,
  });
  const takeString = (): boolean => skip(stringStart) && skip(/"/y);
  const key = (): JsonProblem | undefined => {
    if (text[at] !== '"') return fail('a key in double quotes');
    if (!takeString()) return fail('the rest of the string');
    skip(whitespace);
    return skip(/:/y) ? undefined : fail('a colon');
  };

  for (;;) {
    // A value begins here.
    skip(whitespace);
    const start = text[at];
    if (start === '{' || start === '[') {
      const close = start === '{' ? '}' : ']';
      at += 1;
      skip(whitespace);
      if (text[at] !== close) {
        open.push(close);
        const problem = start === '{' ? key() : undefined;
        if (problem !== undefined) return problem;
        continue;
      }
      at += 1;
    } else if (start === '"') {
      if (!takeString()) return fail('the rest of the string');
    } else if (!skip(scalar)) {
      return fail('a value');
    }
    // A value has ended. Consume closing brackets until a comma introduces the next value.
    for (;;) {
      skip(whitespace);
      const close = open.at(-1);
      if (close === undefined) return at < text.length ? fail('the end of the input') : undefined;
      if (text[at] === close) {
        at += 1;
        open.pop();
        continue;
      }
      if (!skip(/,/y)) return fail(`a comma or ${close}`);
      skip(whitespace);
      const problem = close === '}' ? key() : undefined;
      if (problem !== undefined) return problem;
      break;
    }
  }
}

function shown(text: string, at: number): string {
  return JSON.stringify(String.fromCodePoint(text.codePointAt(at) ?? 0));
}
