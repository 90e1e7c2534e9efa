/** The `holdfast` command. */
import zlib from 'node:zlib';
import { exitCodes } from './exit-codes.ts';

// Without this function, the other modules fail to load, with an error that does not name the cause.
if (zlib.crc32 === undefined) {
  console.error(`error: Holdfast cannot run on Node.js ${process.versions.node}: use 20.19, or 22.3 or later`);
  process.exit(exitCodes.usage);
}
const [{ processIo }, { run }] = await Promise.all([import('./process-io.ts'), import('./run.ts')]);

const argv = process.argv.slice(2);
const io = processIo(argv);
// Exit explicitly instead of waiting for open handles, such as a slowly closing connection.
process.exit(await io.end(await run(argv, io)));
