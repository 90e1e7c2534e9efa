/** An engine module that fails to create its database. */
export function createEngine(): never {
  throw new Error('no licence');
}
