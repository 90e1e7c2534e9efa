/** What a node's request service shares with the client. Not a public API. */
export { ClientIdentity, EarlierIdentity, formatRequestId, type Identity, parseRequestId } from './identity.ts';
export type { ReadAnswer } from './open-request.ts';
export { Operations } from './operations.ts';
