// npm run prove -- promises
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { offerOf, readRecords } from './records.ts';

const offer = await offerOf(fileURLToPath(new URL('../../../', import.meta.url)));
const broken = [...readRecords()].flatMap(([version, lines]) =>
  lines.filter((line) => offer.lacks(line)).map((line) => `${version}: ${line}`),
);
assert.deepEqual(broken, []);
console.log('holds');
