/** The files in `e2e/promises`: for each release, what it offers beyond the releases before it. */
import { readdirSync, readFileSync } from 'node:fs';
import { addCommandLine } from './command-line.ts';
import { addExports } from './exports.ts';
import { addIntegrations } from './integrations.ts';
import { Offer } from './offer.ts';
import { addProtocol } from './protocol.ts';
import { addRunning } from './running.ts';

export const recordsUrl: URL = new URL('../../promises/', import.meta.url);

/** The lines of each release, by its version. */
export function readRecords(): Map<string, string[]> {
  const linesOf = (file: string): string[] => readFileSync(new URL(file, recordsUrl), 'utf8').match(/.+/g) ?? [];
  return new Map(readdirSync(recordsUrl).map((file) => [file.replace(/\.txt$/, ''), linesOf(file)]));
}

/** @param clone the directory of a built clone, of any release from 0.4.0 on */
export async function offerOf(clone: string): Promise<Offer> {
  const offer = new Offer();
  await addCommandLine(offer, clone);
  await addProtocol(offer, clone);
  addExports(offer, clone);
  addIntegrations(offer, clone);
  await addRunning(offer, clone);
  return offer;
}
