/** Configuration errors that waiting cannot fix. They abort the start at once. */
import { invalid } from '@holdfast/protocol';
import { SERVED_VERSION } from '@holdfast/sessions';
import { outdatedPeer } from '../membership/outdated-peers.ts';
import type { PollResult } from './poll-nodes.ts';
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
export function refuseConflicts(self: Candidate, found: readonly PollResult[]): void {
  const clusters = new Map<string, string>();
  const nodes = new Map<string, string>();
  for (const { name, endpoint, node: polled } of found) {
    if (polled !== 'self' && 'problem' in polled) continue;
    const peerId = polled === 'self' ? self.peerId : polled.peerId;
    if ((nodes.get(name) ?? peerId) !== peerId) {
      throw invalid(
        `${name} resolves to more than one node`,
        'with --expect, list a separate address for each node in --join',
      );
    }
    nodes.set(name, peerId);
    if (polled === 'self') continue;
    if ('clusterId' in polled) clusters.set(polled.clusterId, endpoint);
    // Only the simulator runs this code at an old version.
    else if (polled.machineVersion < Math.min(SERVED_VERSION, self.machineVersion)) throw outdatedPeer(endpoint);
    // If two nodes share a name or an address, only the one with the higher peer ID fails to start.
    else if (polled.peerId < self.peerId) refuseDuplicate(self, polled, endpoint);
  }
  const [one, other] = [...clusters];
  if (one === undefined || other === undefined) return;
  const problem = `the node at ${one[1]} belongs to cluster ${one[0]}, but the node at ${other[1]} belongs to cluster ${other[0]}`;
  throw invalid(problem, 'list only nodes of the same cluster in --join');
}

function refuseDuplicate(self: Candidate, { name, address }: Candidate, endpoint: string): void {
  if (name === self.name) {
    throw invalid(`the node at ${endpoint} is also named ${name}`, 'use a unique --name for each node, or omit it');
  }
  if (address === self.address) {
    throw invalid(`the node at ${endpoint} also advertises ${address}`, 'give each node its own --advertise HOST:PORT');
  }
}
