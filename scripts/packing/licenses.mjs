// The licenses of the packages whose code is part of a bundle: they ask to be passed on with it.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './clone.mjs';

/** Many packages only name their license. Its terms then stand once, at the end. A dual license takes the first here. */
const standardTerms = {
  'Apache-2.0': () => read(root, 'node_modules', 'typescript', 'LICENSE'),
  MIT: () => read(root, 'LICENSE').replace(/^.*?(?=Permission is hereby)/s, ''),
};
const fullTerms = /Permission is hereby granted|Redistribution and use in|END OF TERMS AND CONDITIONS/;

/** Code inside a package's binaries that its files do not credit. All of it is under the MIT license. */
const compiledIn = {
  'lua-redis-wasm': {
    Lua: 'Copyright (C) 1994-2012 Lua.org, PUC-Rio',
    Emscripten: 'Copyright (c) 2010-2014 Emscripten authors',
    musl: [
      'Copyright (C) Rich Felker and other contributors',
      'Mathematical functions: Copyright (C) 1993, 2004 Sun Microsystems, and the others named in its COPYRIGHT file',
    ].join('\n'),
  },
};

/**
 * @param {readonly string[]} files what went into the bundle
 * @throws {Error} if the terms of a package are unknown
 */
export function licensesOf(files) {
  const directories = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  const sections = new Set();
  const referenced = new Set();
  const reference = (name, license) => {
    const choices = `${license}`.replace(/^\((.*)\)$/, '$1').split(' OR ');
    const chosen = Object.keys(standardTerms).find((id) => choices.includes(id));
    if (chosen === undefined) throw new Error(`${name} has no text for ${license}: add its terms to licenses.mjs`);
    referenced.add(chosen);
    return `The terms are in the section "${chosen} license" at the end of this file.`;
  };
  for (const directory of directories) {
    if (!existsSync(join(directory, 'package.json'))) continue;
    const { name, version, license, author } = JSON.parse(read(directory, 'package.json'));
    const notices = noticesIn(directory);
    if (notices.length === 0) notices.push(`Copyright (C) ${author?.name ?? author ?? `the authors of ${name}`}`);
    if (!notices.some((notice) => fullTerms.test(notice))) notices.push(reference(name, license));
    sections.add([`${name} ${version} (${license})`, ...notices].join('\n\n'));
    for (const [part, copyright] of Object.entries(compiledIn[name] ?? {})) {
      sections.add([`${part} (MIT), compiled into ${name}`, copyright, reference(part, 'MIT')].join('\n\n'));
    }
  }
  const terms = [...referenced].sort().map((id) => `${id} license\n\n${standardTerms[id]()}`);
  return `${[...[...sections].sort(), ...terms].join(`\n\n${'-'.repeat(80)}\n\n`)}\n`;
}

/** Those of native code lie deeper. */
function noticesIn(directory) {
  return readdirSync(directory, { recursive: true })
    .filter((file) => /(^|[\\/])(licen[cs]e|notice|third_party_notices|copying)(-\w+|\.\w+)*$/i.test(file))
    .filter((file) => statSync(join(directory, file)).isFile())
    .map((file) => read(directory, file));
}

function read(...path) {
  return readFileSync(join(...path), 'utf8').trim();
}
