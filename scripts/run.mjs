// Makes the clone ready, then runs Node.js with these arguments. The npm scripts use it in place of the shell's `exec`,
// which Windows lacks.
//   node scripts/run.mjs [--source] [NODE OPTIONS] PROGRAM [ARGUMENTS]
// With --source, the program may be TypeScript, and it imports the packages' sources instead of their builds.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { setUp } from './packing/clone.mjs';

const parent = process.ppid;
setUp();
const { onRunnerEnd } = await import('../packages/cli/dist/package-runner.js');
// npm was stopped during the setup.
if (process.ppid !== parent) process.exit(128 + constants.signals.SIGTERM);

const loader = [
  '--import',
  new URL('./typescript/register.mjs', import.meta.url).href,
  '--conditions=@holdfast/source',
];
const words = process.argv.slice(2);
const child = spawn(process.execPath, words[0] === '--source' ? [...loader, ...words.slice(1)] : words, {
  stdio: 'inherit',
});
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
