import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';

/** Writes the files of a fixture, which is Brotli-compressed JSON of base64 by path. */
export async function unpackArchive(archive: URL, directory: string): Promise<void> {
  const files: Record<string, string> = JSON.parse(brotliDecompressSync(await readFile(archive)).toString());
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(directory, path)), { recursive: true, mode: 0o700 });
    await writeFile(join(directory, path), content, { encoding: 'base64', mode: 0o600 });
  }
}
