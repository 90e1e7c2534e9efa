import type { Framework } from '../framework.ts';
import { expressVariants } from './express.ts';

/** By the names that `--only` takes. */
export const frameworks: Readonly<Record<string, Framework>> = {
  ...expressVariants,
};
