/** The first line is the head. Columns after the first `textColumns` are aligned to the right. */
export function markdownTable([head = [], ...body]: readonly (readonly string[])[], textColumns: number): string {
  const widths = head.map((title, column) =>
    Math.max(3, title.length, ...body.map((line) => line[column]?.length ?? 0)),
  );
  const rule = widths.map((width, column) => (column < textColumns ? '-' : ':').padStart(width, '-'));
  const pad = (cell: string, column: number): string =>
    column < textColumns ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0);
  return [head, rule, ...body].map((line) => `| ${line.map(pad).join(' | ')} |`).join('\n');
}
