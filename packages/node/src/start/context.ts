import type { CopyGuard } from '@holdfast/replica';
import type { DataDirectory } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import type { ClientListener } from '../clients/client-listener.ts';
import type { NodeConfig } from '../config.ts';
import type { Platform } from '../platform.ts';
import type { NameAndAddress } from './name-and-address.ts';

/** The values shared by the startup steps that run after the node's port is open. */
export interface StartContext {
  readonly platform: Platform;
  readonly config: NodeConfig;
  readonly directory: DataDirectory;
  readonly copyGuard: CopyGuard;
  readonly host: Host;
  /** The node's advertised address. */
  readonly address: string;
  readonly listener: ClientListener;
  readonly chosen: NameAndAddress;
  /** The current root secrets, which may be reloaded while the node waits for its peers. */
  readonly rootSecrets: () => readonly Uint8Array[];
}
