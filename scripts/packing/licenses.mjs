// The licenses of the packages whose code is part of a bundle: they ask to be passed on with it.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** That package has this only in its README. */
const luaNotice = 'Lua 5.1: Copyright (C) 1994-2012 Lua.org, PUC-Rio, under the MIT license as above.';
/** The packages of Koffi's binaries have no license file. */
const koffiNotice = 'Koffi: Copyright (C) Niels Martignène, under the MIT license, whose text is given below.';

/** @param {readonly string[]} files what went into the bundle */
export function licensesOf(files) {
  const directories = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  const texts = new Map();
  for (const directory of directories) {
    if (!existsSync(join(directory, 'package.json'))) continue;
    const { name, version, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    // Those of native code lie deeper.
    const notices = readdirSync(directory, { recursive: true })
      .filter((file) => /(^|[\\/])(licen[cs]e|notice|third_party_notices|copying)(-\w+|\.\w+)*$/i.test(file))
      .filter((file) => statSync(join(directory, file)).isFile())
      .map((file) => readFileSync(join(directory, file), 'utf8').trim());
    if (name === 'lua-redis-wasm') notices.push(luaNotice);
    if (name.startsWith('@koromix/koffi-')) notices.push(koffiNotice);
    texts.set(`${name} ${version}`, [`${name} ${version} (${license})`, ...notices].join('\n\n'));
  }
  const sorted = [...texts].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, text]) => text);
  return `${sorted.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`;
}
