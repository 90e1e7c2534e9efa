import { fileURLToPath } from 'node:url';
import { Program } from '../program.ts';
import type { RunningApplication } from './outage.ts';

const main = fileURLToPath(new URL('application-main.ts', import.meta.url));

/** Starts a web application in its own process, which exits at the first unhandled error or rejection. */
export async function startApplication(
  name: string,
  timeoutMs: number,
  nodes: readonly string[],
): Promise<RunningApplication & Program> {
  const program = new Program([process.execPath, ...process.execArgv, main, name, String(timeoutMs), ...nodes]);
  program.child.stderr.pipe(process.stderr);
  const [, origin = ''] = await program.printed(/^(http:\S+)\n/m);
  return Object.assign(program, { name, origin });
}
