/** One running member of a Holdfast cluster. */

export type { EmbeddedClientOptions } from './clients/embedded-client.ts';
export type { NodeConfig, SecretsReload } from './config.ts';
export { startNode } from './node.ts';
export type { EmbeddedNode, RunningNode } from './running-node.ts';
