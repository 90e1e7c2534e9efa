/**
 * Messages name the command `holdfast`. Users who run it through npm may not have it on their PATH, so they are shown
 * `npx holdfast` instead. In a clone, npx would first build the whole npm package, so there they are shown an alias.
 */
import type { Io } from './io.ts';

const invocation = /(?<=^|\s)holdfast(?= ([a-z]{3}|--help|COMMAND))/g;

/**
 * Replaces `holdfast` with `npx holdfast` in the commands in `text`, if this program was run through npm.
 * @param program the path of this program. Outside a source checkout or `node_modules`, npx would not find it.
 */
export function asTyped(text: string, env: Io['env'], program: string = process.argv[1] ?? ''): string {
  // npm and npx set this to the script or program that they run.
  const isRunByNpm = /\bholdfast\b/.test(env.npm_lifecycle_script ?? '');
  const isFoundByNpx = /[\\/](node_modules|packages[\\/]cli)[\\/]/.test(program);
  return isRunByNpm && isFoundByNpx && aliasOf(program) === undefined ? text.replace(invocation, 'npx holdfast') : text;
}

/** The shell command that names a clone's program `holdfast`. Undefined outside a clone, and for a path of Windows. */
export function aliasOf(program: string = process.argv[1] ?? ''): string | undefined {
  if (!program.endsWith('/packages/cli/bin/holdfast.js')) return undefined;
  return `alias holdfast=${shellWord(`node ${shellWord(program)}`)}`;
}

/** Quotes a word for a POSIX shell, if it needs that. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
