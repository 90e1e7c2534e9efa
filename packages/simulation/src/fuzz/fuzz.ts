import { Random } from '../world/random.ts';
import { type Mutation, mutate } from './mutate.ts';
import { type FuzzReader, isNamedFailure } from './reader.ts';

/** The outcomes of feeding mutated files to one reader of stored data. */
export interface FuzzTally {
  readonly reader: string;
  inputs: number;
  /** Inputs that were read correctly despite the mutation. */
  unharmed: number;
  /** The number of rejected inputs, by error code. */
  readonly refused: Map<string, number>;
}

/** An input that the reader mishandled. */
export interface FuzzFinding {
  readonly reader: string;
  readonly mutation: Mutation;
  /** Describes the wrong data that was accepted, or the unexpected error. */
  readonly problem: string;
}

/** Tests the mutation given by `seed` and `number`, and updates `tally`. Returns a finding if it was mishandled. */
export async function fuzzOnce(
  reader: FuzzReader,
  seed: number,
  number: number,
  tally: FuzzTally,
): Promise<FuzzFinding | undefined> {
  const { files, mutation } = mutate(reader.files, new Random(seed, `${reader.name} ${number}`));
  tally.inputs += 1;
  try {
    const problem = await reader.attempt(files, mutation);
    if (problem !== undefined) return { reader: reader.name, mutation, problem };
    tally.unharmed += 1;
  } catch (error) {
    if (!isNamedFailure(error)) {
      const problem = error instanceof Error ? (error.stack ?? error.message) : String(error);
      return { reader: reader.name, mutation, problem };
    }
    tally.refused.set(error.code, (tally.refused.get(error.code) ?? 0) + 1);
  }
  return undefined;
}

export function newTally(reader: string): FuzzTally {
  return { reader, inputs: 0, unharmed: 0, refused: new Map() };
}
