// Makes the dashboard that nodes serve: one script and one style, as texts that are part of the program.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { root } from './clone.mjs';

const http = join(root, 'packages', 'http');

/** Writes `#page` of `packages/http`. */
export async function buildPage() {
  const page = join(http, 'src', 'dashboard', 'page');
  const { outputFiles } = await build({
    entryPoints: { script: join(page, 'main.ts'), style: join(page, 'style', 'main.css') },
    outdir: join(http, 'dist'),
    write: false,
    bundle: true,
    conditions: ['@holdfast/source'],
    minify: true,
    format: 'iife',
    // Browsers of the last two years.
    target: ['chrome123', 'firefox121', 'safari17.5'],
    logLevel: 'warning',
  });
  const texts = outputFiles.map(({ path, text }) => {
    const name = path.endsWith('.css') ? 'style' : 'script';
    return `export const ${name} = ${JSON.stringify(text.trim())};\n`;
  });
  mkdirSync(join(http, 'dist'), { recursive: true });
  const [file, text] = [join(http, 'dist', 'page.js'), texts.join('')];
  // A process that starts meanwhile must not find it half written.
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
}
