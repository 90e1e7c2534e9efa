/** An engine module that returns no database. */
export function createEngine(): unknown {
  return {};
}
