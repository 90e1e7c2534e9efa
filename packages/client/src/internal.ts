/** Client internals that nodes, the proxy and the simulator use. Not a public API. */
export { type Environment, environmentOption } from './environment.ts';
export { ClientIdentity, EarlierIdentity, formatRequestId, type Identity, parseRequestId } from './identity.ts';
export { isOnLoopback, nodeAddresses } from './node-addresses.ts';
export { NodeList } from './node-list.ts';
export type { ResponseDecoder } from './open-request.ts';
export { Operations } from './operations.ts';
export { nodeListOption, proxyOption, type RelayOptions, senderOption } from './options.ts';
export { GracefulAbort } from './signal-watch.ts';
export { pause } from './waits.ts';
