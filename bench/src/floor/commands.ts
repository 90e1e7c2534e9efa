/** Passes on each complete RESP command of well-formed `text`, and returns where the last one ends. */
export function readCommands(text: string, receive: (words: string[]) => void): number {
  for (let start = 0, at = 0; ; start = at) {
    let lineEnd = text.indexOf('\r\n', at);
    if (lineEnd < 0) return start;
    const words: string[] = [];
    const count = Number(text.slice(at + 1, lineEnd));
    at = lineEnd + 2;
    while (words.length < count) {
      lineEnd = text.indexOf('\r\n', at);
      if (lineEnd < 0) return start;
      at = lineEnd + 4 + Number(text.slice(at + 1, lineEnd));
      if (at > text.length) return start;
      words.push(text.slice(lineEnd + 2, at - 2));
    }
    receive(words);
  }
}
