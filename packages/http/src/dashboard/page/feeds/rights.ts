/** What the token may see, as the node has written it into the page. A node that could not verify the token writes nothing. */
const { role, scoped } = document.body.dataset;

export const isVerified: boolean = role !== undefined;
/** A helpdesk sees only a user's devices and history. */
export const isHelpdesk: boolean = role === 'helpdesk';
export const hasScope: boolean = scoped !== undefined;
export const mayDelete: boolean = role !== 'read' && role !== 'monitor';

/** Aborted once the node has refused the token itself, as after a revocation. Only a reload can ask for another. */
export const login = new AbortController();
