/**
 * Package runners such as npm and npx start a program through a shell, so it gets no signal when the runner is killed.
 * This module detects whether a runner started this process, and when that runner exits.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

const POLL_MS = 250;
const runner = /^(\S*node\S* )?(\S*\/)?(npm|npx|pnpm|pnpx|yarn|bunx?)(-cli)?(\.[cm]?js)?( |$)/;
const shell = /^(\S*\/)?(sh|dash|bash|ash|zsh) -c /;
/** Matches the background operator `&`, but not `&&`, `>&` or `&>`. Background jobs are meant to outlive the runner. */
const leavesRunning = /(^|[^&>])&($|[^&>])/;

interface ProcessInfo {
  readonly parent: number;
  readonly commandLine: string;
}

/** Calls `listener` once when the package runner that runs this process has ended. Without one it does nothing. */
export function onRunnerEnd(listener: () => void): void {
  const parent = process.ppid;
  const between = runnerBetween(parent, processInfoOf);
  if (between === undefined) return;
  let endedBefore = false;
  const timer = setInterval(() => {
    const ended = process.ppid !== parent || !isAlive(between);
    // Report the exit one poll late. If the runner ended because the terminal closed, this process is about to get
    // SIGHUP too, and should handle that signal first.
    if (ended && endedBefore) {
      clearInterval(timer);
      listener();
    }
    endedBefore = ended;
  }, POLL_MS);
  timer.unref();
}

/** Returns the package runner's process ID, if it is the parent or grandparent. */
export function runnerBetween(parent: number, lookUp: (pid: number) => ProcessInfo | undefined): number | undefined {
  const info = lookUp(parent);
  if (info === undefined) return undefined;
  if (runner.test(info.commandLine)) return parent;
  if (!shell.test(info.commandLine) || leavesRunning.test(info.commandLine)) return undefined;
  return runner.test(lookUp(info.parent)?.commandLine ?? '') ? info.parent : undefined;
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

function processInfoOf(pid: number): ProcessInfo | undefined {
  if (process.platform === 'win32') return undefined;
  try {
    if (process.platform !== 'linux') {
      const [, parent, commandLine = ''] = /^\s*(\d+)\s+(.*)/.exec(ps(pid)) ?? [];
      return { parent: Number(parent), commandLine };
    }
    // The format is `pid (name) state parent …`. The name may contain any character, so parse from the last `)`.
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const parent = Number(stat.slice(stat.lastIndexOf(')') + 1).split(' ')[2]);
    return { parent, commandLine: readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ') };
  } catch {
    return undefined;
  }
}

function ps(pid: number): string {
  return execFileSync('ps', ['-o', 'ppid=,args=', '-p', `${pid}`], { encoding: 'utf8', stdio: 'pipe' });
}
