/** Configuration errors that waiting cannot fix. They abort the start at once. */
import { invalid } from '@holdfast/protocol';
import type { Found } from './ask-around.ts';
import type { Candidate } from './rules.ts';

/**
 * `expect` must be a majority of the nodes, so that two halves cannot each bootstrap a cluster.
 * @throws {RequestError} VALIDATION
 */
export function checkExpect(expect: number, join: readonly string[]): void {
  const names = new Set(join).size;
  if (expect > names) {
    throw invalid(
      `--expect is ${expect}, but --join lists only ${names}`,
      'list all nodes in --join, including this one',
    );
  }
  if (2 * expect > names) return;
  const least = Math.floor(names / 2) + 1;
  throw invalid(
    `--expect ${expect} is not a majority of ${names} nodes, so two separate clusters could form`,
    `specify at least --expect ${least}; ${names} is recommended`,
  );
}

/** @throws {RequestError} VALIDATION */
export function refuseMistakes(self: Candidate, found: readonly Found[]): void {
  const clusters = new Map<string, string>();
  const nodes = new Map<string, string>();
  for (const { name, place, who } of found) {
    if (who !== 'self' && 'problem' in who) continue;
    const peerId = who === 'self' ? self.peerId : who.peerId;
    if ((nodes.get(name) ?? peerId) !== peerId) {
      throw invalid(
        `${name} resolves to more than one node`,
        'with --expect, list a separate address for each node in --join',
      );
    }
    nodes.set(name, peerId);
    if (who === 'self') continue;
    if ('clusterId' in who) clusters.set(who.clusterId, place);
    // If two nodes conflict, only the one with the higher peer ID fails.
    else if (who.peerId < self.peerId) refuseTwin(self, who, place);
  }
  const [one, other] = [...clusters];
  if (one === undefined || other === undefined) return;
  const problem = `the node at ${one[1]} belongs to cluster ${one[0]}, but the node at ${other[1]} belongs to cluster ${other[0]}`;
  throw invalid(problem, 'list only nodes of the same cluster in --join');
}

function refuseTwin(self: Candidate, { name, address }: Candidate, place: string): void {
  if (name === self.name) {
    throw invalid(`the node at ${place} is also named ${name}`, 'use a unique --name for each node, or omit it');
  }
  if (address === self.address) {
    throw invalid(`the node at ${place} also advertises ${address}`, 'give each node its own --advertise HOST:PORT');
  }
}
