/** The `holdfast` command. */
import { processIo } from './process-io.ts';
import { run } from './run.ts';

const io = processIo();
// Exit explicitly instead of waiting for open handles, such as a slowly closing connection.
process.exit(await io.end(await run(process.argv.slice(2), io)));
