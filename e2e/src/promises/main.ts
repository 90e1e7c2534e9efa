// npm run record-promises [-- CLONE]: writes what this clone, or another built one, offers to e2e/promises/VERSION.txt.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { offerOf, readRecords, recordsUrl } from './records.ts';

const clone = resolve(process.argv[2] ?? '.');
const { version } = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8'));
const earlier = [...readRecords()].filter(([other]) => other.localeCompare(version, 'en', { numeric: true }) < 0);
const promised = new Set(earlier.flatMap(([, lines]) => lines));
const added = [...(await offerOf(clone)).lines].filter((line) => !promised.has(line)).sort();
writeFileSync(new URL(`${version}.txt`, recordsUrl), added.map((line) => `${line}\n`).join(''));
console.log(`e2e/promises/${version}.txt has ${added.length} promises`);
