/** Nodes and clients without the extension `helpdeskRole` report that role as malformed, so it is never sent to them. */
import type { Failure } from '../errors.ts';
import { sinceVersion } from '../machine-versions.ts';
import type { TokenInfo } from './cluster/tokens.ts';
import { operationCodes, versionNeededBy } from './lookup.ts';
import type { Answers, Operation } from './table.ts';

/** The failure for the creation of a helpdesk's token; undefined for any other command. */
export function refuseHelpdeskRole(operationCode: number, body: Uint8Array): Failure | undefined {
  if (operationCode !== operationCodes['create-token']) return undefined;
  if (versionNeededBy(operationCode, body) < sinceVersion.helpdeskRole) return undefined;
  return {
    code: 'NOT_SUPPORTED',
    problem: `the role helpdesk needs state machine version ${sinceVersion.helpdeskRole}: upgrade every node, and remove --hold-upgrade`,
  };
}

/** Reports each helpdesk's token in a response as a monitor's, which has the same rights in the native protocol. */
export function withoutHelpdeskRole(operation: Operation, response: object): object {
  if (operation === 'create-token') return asMonitor(response as TokenInfo);
  if (operation === 'list-tokens') return { items: (response as Answers['list-tokens']).items.map(asMonitor) };
  return response;
}

function asMonitor(token: TokenInfo): TokenInfo {
  return token.role === 'helpdesk' ? { ...token, role: 'monitor' } : token;
}
