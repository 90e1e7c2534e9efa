/** How a client and a node recognize a peer that is too old. Both must run the previous release or a later one. */
import { type RequestError, unsupportedFormat } from '../errors.ts';
import type { Extensions } from './wire.ts';

export const OLDEST_RELEASE = '0.11.0';

/** Every client has these features. It sends their names because a node of the oldest release looks for them. */
export const clientFeatures: Extensions = {
  memberUpdates: true,
  largeFrames: true,
  stallNotices: true,
  adviceNotices: true,
  eventDetails: true,
  helpdeskRole: true,
};

/** Every node has these features. It sends their names because a client of the oldest release looks for them. */
export const nodeFeatures: Extensions = {
  largeFrames: true,
  identifyFrames: true,
  limitPrefixes: true,
  reasons: true,
  helpdeskRole: true,
};

/** The same for the features that a node offers only to a proxy. */
export const nodeFeaturesForProxies: Extensions = {
  cancelFrames: true,
  batchedGets: true,
  firstAttempts: true,
  proxySettings: true,
};

/** Whether the sender of these extensions is older than `OLDEST_RELEASE`, which added this feature on both sides. */
export function isOutdated({ helpdeskRole }: Extensions): boolean {
  return helpdeskRole !== true;
}

/** The old program prints this refusal, so "this" means that program. */
export function outdatedClient(): RequestError {
  return unsupportedFormat(
    `the cluster serves no client, proxy or command older than ${OLDEST_RELEASE}: upgrade this one to the cluster's release`,
  );
}

export function outdatedNode(address: string): RequestError {
  return unsupportedFormat(
    `the node at ${address} runs a release older than ${OLDEST_RELEASE}: upgrade the nodes before their proxies and clients`,
  );
}
