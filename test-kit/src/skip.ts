/**
 * Skips the current test or, from a `before` hook, its whole suite. The reason is appended to each title, because Mocha
 * reports nothing else about a skipped test.
 */
export function skip(context: Mocha.Context, reason: string): never {
  const current = context.runnable();
  const explain = (test: Mocha.Runnable): void => {
    test.title += ` (skipped: ${reason})`;
  };
  if ('type' in current && current.type === 'hook') current.parent?.eachTest(explain);
  else explain(current);
  return context.skip();
}
