// npm run prove -- stream-libraries [--only BullMQ,RQ] [--events drain,kill,freeze] [--rounds 12]
// Runs libraries-main.ts on Holdfast and on Valkey at the same time, each in a network of its own.
import { fileURLToPath } from 'node:url';
import { Program } from '../program.ts';
import { print } from '../stress-tests/output.ts';
import { streamLibraries } from './library.ts';

const main = fileURLToPath(new URL('libraries-main.ts', import.meta.url));
const defaults = ['--only', Object.keys(streamLibraries).join(), '--events', 'drain,kill,freeze'];

function start(store: string): Program {
  const flags = [...defaults, ...process.argv.slice(2), '--store', store];
  return new Program([process.execPath, ...process.execArgv, main, ...flags]);
}

const holdfast = start('holdfast');
holdfast.child.stdout.pipe(process.stdout);
holdfast.child.stderr.pipe(process.stderr);
// By then it has installed the programs that both use.
await holdfast.printed(/the libraries are running/);
const valkey = start('valkey');
const [ending] = await Promise.all([holdfast.ended(), valkey.ended()]);
print(`For comparison, Valkey with Sentinel:\n${valkey.stdout.replace(/^.*\bholds\n/m, '')}`);
await valkey.succeeded();
process.exitCode = ending === 'exit 0' ? 0 : 1;
