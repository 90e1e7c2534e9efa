import { type CommandResult, runProgram } from '../program.ts';

/** Runs a program as somebody who is not in a clone: without what npm tells the scripts that it runs. */
export async function run(
  words: readonly string[],
  cwd: string,
  { isAllowedToFail = false, env = {} }: { readonly isAllowedToFail?: boolean; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<CommandResult> {
  const ended = await runProgram(words, { cwd, env: { ...plainEnvironment(), ...env } });
  if (ended.code !== 0 && !isAllowedToFail) {
    throw new Error(`${words.join(' ')} ended with ${ended.code}\n${ended.stdout}\n${ended.stderr}`);
  }
  return ended;
}

/** Keeps `NODE_EXTRA_CA_CERTS`, which a private registry may need. */
export function plainEnvironment(): NodeJS.ProcessEnv {
  const inherited = /^(npm_|NODE_(?!EXTRA_CA_CERTS$))/i;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !inherited.test(name)));
}
