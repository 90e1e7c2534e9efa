import type { Scope } from '@holdfast/protocol';

/** `root` holds the cluster's root secret, or is a trusted local caller. The other roles are those of tokens. */
export type Role = 'root' | 'admin' | 'app' | 'read' | 'helpdesk' | 'monitor';

/** An authenticated caller. Listeners create one for each connection or HTTP request, and submit it with every request. */
export interface Principal {
  /** The token's name, for the audit log and metrics. `root` and `local` are reserved. */
  readonly name: string;
  readonly role: Role;
  /** Undefined: all keys of all databases. */
  readonly scope: Scope | undefined;
  /** The caller's network address, for the audit log. */
  readonly address: string;
  /** The node has no quorum to confirm the token, and allows it only stale reads by ID. */
  readonly isUnconfirmed?: true;
  /** Set if the caller has announced itself as an operator's tool. All of its deletions are then audited. */
  readonly tool?: string;
}

/** Notes the tool that a caller has announced. Its name is logged, so anything but a short, plain one becomes `other`. */
export function withTool(principal: Principal, tool: unknown): Principal {
  if (typeof tool !== 'string') return principal;
  return { ...principal, tool: /^[a-z][a-z0-9-]{0,31}$/.test(tool) ? tool : 'other' };
}

export function rootPrincipal(address: string): Principal {
  return { name: 'root', role: 'root', scope: undefined, address };
}

/** A caller that needs no token: the node's own process, or a trusted program on its host. */
export function localPrincipal(address: string): Principal {
  return { name: 'local', role: 'root', scope: undefined, address };
}
