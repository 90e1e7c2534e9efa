/** Runs a step's command so that none of its processes outlives it. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { sleep } from '../../../test-kit/src/waiting.ts';

/** After SIGTERM, a step has this long to remove its namespaces, or to stop the lab. */
const CLEANUP_MS = 30_000;
/** Standard input ends when the release check dies, even by SIGKILL. A second process then kills the step's process group. */
const GUARD = 'exec 3<&0 </dev/null; (read -r <&3; kill -KILL 0) & exec bash -ec "$0" 3<&-';

interface ShellOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** The output is appended to this file. */
  readonly log: string;
  readonly signal: AbortSignal;
}

/** @returns the exit code, or null if a signal ended the command */
export async function runShell(command: string, { cwd, env, log, signal }: ShellOptions): Promise<number | null> {
  const output = openSync(log, 'a');
  const child = spawn('bash', ['-c', GUARD, command], { cwd, env, detached: true, stdio: ['pipe', output, output] });
  closeSync(output);
  const exited = once(child, 'exit');
  const { pid } = child;
  if (!signal.aborted) await Promise.race([exited, once(signal, 'abort')]);
  if (pid !== undefined) await endGroups(pid);
  return (await exited)[0];
}

/** Ends a process group, and the groups that its processes have started. */
async function endGroups(first: number): Promise<void> {
  const groups = new Set([first]);
  const living = (): number[] => {
    const table = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,pgid=,stat='], { encoding: 'utf8' });
    const all = [...table.matchAll(/^ *(\d+) +(\d+) +(\d+) +[^Z ]/gm)].map((row) => row.slice(1).map(Number));
    const groupOf = new Map(all.map(([pid, , group]) => [pid, group]));
    for (const known of groups)
      for (const [, parent, group] of all) if (groupOf.get(parent) === known) groups.add(group ?? first);
    return [...groups].filter((one) => all.some(([, , group]) => group === one));
  };
  const send = (name: NodeJS.Signals): void => {
    for (const group of living()) {
      try {
        process.kill(-group, name);
      } catch {
        // The group has just ended.
      }
    }
  };
  send('SIGTERM');
  // A test may have frozen a node.
  send('SIGCONT');
  for (const untilMs = performance.now() + CLEANUP_MS; living().length > 0; await sleep(100))
    if (performance.now() > untilMs) send('SIGKILL');
}
