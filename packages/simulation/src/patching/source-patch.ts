/**
 * Runs a modified product without editing its files or adding test flags to it. A process that starts with {@link
 * patchedEnvironment} patches the sources in memory as it loads them.
 */

/** One change. Applied as plain text; `find` must occur exactly once, else loading the file fails. */
export interface SourcePatch {
  /** A path relative to the repository root. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** The environment for a Node.js process (and its children) that loads the sources with the changes made. */
export function patchedEnvironment(
  patches: SourcePatch | readonly SourcePatch[],
  environment: Readonly<NodeJS.ProcessEnv> = process.env,
): NodeJS.ProcessEnv {
  // Hooks in NODE_OPTIONS register before those on the command line, so files are patched before they are compiled.
  const hook = `--import=${new URL('./register.mjs', import.meta.url).href}`;
  return {
    ...environment,
    NODE_OPTIONS: [hook, environment.NODE_OPTIONS].filter((option) => option !== undefined).join(' '),
    HOLDFAST_SOURCE_PATCHES: JSON.stringify([patches].flat()),
  };
}
