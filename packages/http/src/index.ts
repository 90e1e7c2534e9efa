/** The HTTP port of a node. */

export type { HttpBackend, Probe } from './backend.ts';
export { HttpPort } from './http-port.ts';
export type { HttpSettings } from './settings.ts';
