/** Implements `Io` with the real process, streams, signals and network. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { exitCodes } from './exit-codes.ts';
import type { InputStream, Io, NodeProcess } from './io.ts';
import { standardOutput } from './output-stream.ts';
import { wantsJson } from './run.ts';
import { StopSignals } from './stop-signals.ts';
import { openScreen } from './top/screen.ts';

/** Time that a child process gets to shut down before it is killed. */
const STOP_GRACE_MS = 60_000;
/** How long to wait at exit for stalled output readers, after running a node or receiving a stop request. */
const READER_GRACE_MS = 2_000;

/** These commands print a log instead of a result, so they do not fail if it is lost. */
const servers: ReadonlySet<unknown> = new Set(['start', 'dev', 'proxy']);

export interface ProcessIo extends Io {
  /** Flushes the output. @returns the exit code, changed to a failure if the result could not be written */
  end(exitCode: number): Promise<number>;
}

/** @param argv what follows the program's name */
export function processIo(argv: readonly string[]): ProcessIo {
  const signals = new StopSignals();
  const isServer = servers.has(argv[0]);
  const [stdout, stderr] = [standardOutput(process.stdout, isServer), standardOutput(process.stderr, true)];
  let hasNode = false;
  return {
    stdout,
    stderr,
    stdin: stdin(),
    env: process.env,
    packageDirectory: process.platform === 'linux' ? '/etc/holdfast' : undefined,
    commandLine,
    nowMs: Date.now,
    openScreen,
    connect: async (options) => (await import('./connect.ts')).connectClient(options),
    async startNode(settings) {
      hasNode = true;
      // LevelDB's files would be readable by all users, which matters where the node cannot close their directory.
      process.umask(process.umask(0o077) | 0o007);
      return (await import('./node-thread.ts')).startNodeThread(settings);
    },
    spawnNode,
    onStop: (listener) => signals.listen(listener),
    onUserSignal: (listener) => void process.on('SIGUSR2', listener),
    async end(exitCode) {
      // Limit the wait for stalled readers of the output once a stop is requested. If this process ran a node, always
      // limit it, because a failed node must exit before its supervisor can restart it.
      const givenUp = (hasNode ? Promise.resolve() : signals.requested).then(() => sleep(READER_GRACE_MS, undefined));
      const problem = await Promise.race([stdout.end(), givenUp.then(() => 'its reader has stalled')]);
      // A server that succeeds without a stop request has only printed its help or version.
      const hasResult = !isServer || (exitCode === exitCodes.ok && !signals.isRequested && !hasNode);
      const isLost = problem !== undefined && hasResult;
      if (isLost) await reportLoss(this, problem, wantsJson(argv));
      await Promise.race([stderr.end(), givenUp]);
      return isLost && exitCode === exitCodes.ok ? exitCodes.unexpected : exitCode;
    },
  };
}

async function reportLoss(io: Io, problem: string, json: boolean): Promise<void> {
  const { reportError } = await import('./report-error.ts');
  const hint =
    'discard the incomplete output, and check its destination; any change that the command made is in effect';
  const error = Object.assign(new Error(`the result could not be written: ${problem}`), { code: 'IO', hint });
  reportError(io, error, { json, command: undefined, takesWords: false });
}

function commandLine(): Uint8Array | undefined {
  try {
    return readFileSync('/proc/self/cmdline');
  } catch {
    return undefined;
  }
}

function stdin(): InputStream {
  return {
    // A getter, because opening stdin costs time and keeps the process alive.
    get isTTY() {
      return process.stdin.isTTY === true;
    },
    readLine: async (signal) => {
      const lines = createInterface({ input: process.stdin, signal });
      const first = await lines[Symbol.asyncIterator]().next();
      lines.close();
      return first.done ? '' : first.value;
    },
    readAll: async (sizeBytesMax) => {
      const chunks: Buffer[] = [];
      let sizeBytes = 0;
      for await (const chunk of process.stdin) {
        const bytes = Buffer.from(chunk);
        sizeBytes += bytes.length;
        if (sizeBytes > sizeBytesMax) return undefined;
        chunks.push(bytes);
      }
      return Buffer.concat(chunks);
    },
  };
}

/** Runs this program as a child process with an IPC channel. The child stops when the channel closes. */
function spawnNode(args: readonly string[]): NodeProcess {
  const program = process.argv[1] ?? '';
  const child = spawn(process.execPath, [...process.execArgv, program, ...args], {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    // HOLDFAST_* variables are meant for a standalone node, not for the local cluster that `holdfast dev` spawns here.
    env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('HOLDFAST_'))),
  });
  const result: NodeProcess = {
    pid: child.pid,
    onOutputLine: undefined,
    onErrorLine: undefined,
    exited: new Promise((resolve) => {
      child.once('error', () => resolve({ code: exitCodes.unexpected, signal: null }));
      // `close` comes after the last line of output, `exit` may not.
      child.once('close', (code, signal) => resolve({ code, signal }));
    }),
    resume: () => {
      if (process.platform !== 'win32') child.kill('SIGCONT');
    },
    stop: () => {
      // Send an IPC message, since on Windows a real signal kills at once. Sending to an exited child fails harmlessly.
      child.send('SIGTERM', () => {});
      const timer = setTimeout(() => child.kill('SIGKILL'), STOP_GRACE_MS);
      child.once('exit', () => clearTimeout(timer));
    },
  };
  // Kill the child if this process exits first. Prepended, to run before the exit listener that removes the child's
  // temporary data directory.
  const kill = () => child.kill('SIGKILL');
  process.prependOnceListener('exit', kill);
  child.once('exit', () => process.off('exit', kill));
  if (child.stdout) createInterface(child.stdout).on('line', (line) => result.onOutputLine?.(line));
  if (child.stderr) createInterface(child.stderr).on('line', (line) => result.onErrorLine?.(line));
  return result;
}
