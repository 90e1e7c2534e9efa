/** Throws unless `holds` is true. A violation is a bug, and stopping the node is safer than serving or storing bad data. */
export function invariant(holds: boolean, expectation: string): asserts holds {
  if (!holds) throw new Error(`invariant violated: ${expectation}`);
}
