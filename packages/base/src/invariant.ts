/** A violation is a bug. Stopping the node is safer than serving or persisting its result. */
export function invariant(holds: boolean, expectation: string): asserts holds {
  if (!holds) throw new Error(`invariant violated: ${expectation}`);
}
