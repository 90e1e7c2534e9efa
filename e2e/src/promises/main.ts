// npm run record-promises: replaces the record in e2e/promises with what this built clone offers.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { offerOf, readRecord, recordsUrl } from './records.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
const [previous, offer] = [readRecord(), await offerOf(process.cwd())];
// Lines that this run could not observe stay promised.
const lines = new Set([...offer.lines, ...previous.lines.filter((line) => !offer.lacks(line))]);
rmSync(new URL(`${previous.version}.txt`, recordsUrl));
writeFileSync(new URL(`${version}.txt`, recordsUrl), `${[...lines].sort().join('\n')}\n`);
console.log(`e2e/promises/${version}.txt has ${lines.size} promises`);
for (const line of previous.lines) if (!lines.has(line)) console.log(`no longer promised: ${line}`);
