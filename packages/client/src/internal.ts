/** Client internals that nodes, the proxy, the command line and the simulator use. Not a public API. */

export { isOnLoopback, nodeAddresses } from './failover/node-addresses.ts';
export { NodeList } from './failover/node-list.ts';
export {
  ClientIdentity,
  EarlierIdentity,
  formatRequestId,
  type Identity,
  parseRequestId,
} from './identity/identity.ts';
export { LoginSurvey } from './operations/login-survey.ts';
export { Operations } from './operations/operations.ts';
export { Selection } from './operations/selection.ts';
export { similarUsers } from './operations/similar-users.ts';
export { nodeListOption, proxyOption, type RelayOptions, senderOption, toolOption } from './options.ts';
export type { ResponseDecoder } from './requests/open-request.ts';
export { GracefulAbort } from './requests/signal-watch.ts';
export { type Environment, environmentOption } from './runtime/environment.ts';
export { pause } from './runtime/waits.ts';
