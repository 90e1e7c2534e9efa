export { type Address, formatAddress, parseAddress } from './address.ts';
export { TransportError, type TransportFailure, type TransportFailureCode } from './errors.ts';
export { routableFamilies } from './families.ts';
export { generatePrivateKey, peerIdOf } from './identity.ts';
export { createHost } from './libp2p-host.ts';
export type { HostOptions } from './libp2p-node.ts';
export { checkGossipSize, defaultHostLimits, type HostLimits } from './limits.ts';
export type { Channel, Dialler, Gossip, Host, Remote } from './ports.ts';
export { atTurnEnd } from './turn.ts';
