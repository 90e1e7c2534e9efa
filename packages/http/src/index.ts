/** The HTTP port of a node. */
export { HttpPort } from './http-port.ts';
export type { HttpSettings } from './settings.ts';
export type { Probe, Subject } from './subject.ts';
