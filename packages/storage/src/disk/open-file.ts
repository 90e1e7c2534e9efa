import { fsync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { promisify } from 'node:util';

/** Like `open` of Node.js. Yarn's Plug'n'Play replaces that function, and its handles can be neither synced nor disposed. */
export async function openFile(path: string, flags = 'r', mode?: number): Promise<FileHandle> {
  const handle = await open(path, flags, mode);
  return Object.assign(handle, {
    sync: () => promisify(fsync)(handle.fd),
    [Symbol.asyncDispose]: () => handle.close(),
  });
}
