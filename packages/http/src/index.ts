/** The HTTP port of a node. */

export type { HttpBackend, Probe } from './backend.ts';
export { HttpListener } from './http-listener.ts';
export type { HttpSettings } from './settings.ts';
