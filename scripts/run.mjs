// Makes the clone ready, then runs Node.js with these arguments. The npm scripts use it in place of the shell's `exec`,
// which Windows lacks.
//   node scripts/run.mjs [NODE OPTIONS] PROGRAM [ARGUMENTS]
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { setUp } from './packing/clone.mjs';

const parent = process.ppid;
setUp();
const { onRunnerEnd } = await import('../packages/cli/dist/package-runner.js');
// npm was stopped during the setup.
if (process.ppid !== parent) process.exit(128 + constants.signals.SIGTERM);

const child = spawn(process.execPath, process.argv.slice(2), { stdio: 'inherit' });
child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));

let isSignalled = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    isSignalled = true;
    // On Windows, the console has already told the child, and `kill` would end it without its cleanup.
    if (process.platform !== 'win32') child.kill(signal);
  });
}
// npm passes a signal only to the shell that runs the script, and some shells, such as Debian's, do not pass it on.
onRunnerEnd(() => {
  // A second signal would interrupt a graceful shutdown.
  if (!isSignalled) child.kill('SIGTERM');
});
