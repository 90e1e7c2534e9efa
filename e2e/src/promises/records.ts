/** The one file in `e2e/promises`, which lists what the last release offers to programs. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { addCommandLine } from './command-line.ts';
import { addExports } from './exports.ts';
import { addIntegrations } from './integrations.ts';
import { Offer } from './offer.ts';
import { addProtocol } from './protocol.ts';
import { addRunning } from './running.ts';

export const recordsUrl: URL = new URL('../../promises/', import.meta.url);

export function readRecord(): { readonly version: string; readonly lines: readonly string[] } {
  const [file = '', ...others] = readdirSync(recordsUrl);
  assert.deepEqual(others, [], 'e2e/promises must hold only the record of the last release');
  const lines = readFileSync(new URL(file, recordsUrl), 'utf8').match(/.+/g) ?? [];
  return { version: file.replace(/\.txt$/, ''), lines };
}

/** @param clone the directory of a built clone */
export async function offerOf(clone: string): Promise<Offer> {
  const offer = new Offer();
  await addCommandLine(offer, clone);
  await addProtocol(offer, clone);
  addExports(offer, clone);
  addIntegrations(offer, clone);
  await addRunning(offer, clone);
  return offer;
}
