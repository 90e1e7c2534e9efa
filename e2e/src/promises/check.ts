// npm run prove -- promises
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { offerOf, readRecord } from './records.ts';

const offer = await offerOf(fileURLToPath(new URL('../../../', import.meta.url)));
const broken = readRecord().lines.filter((line) => offer.lacks(line));
assert.deepEqual(broken, []);
console.log('holds');
