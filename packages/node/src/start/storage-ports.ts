/** Binds a node's storage to the real disk, for a running node and for offline commands. */
import { randomBytes } from 'node:crypto';
import type { StorageBootPorts } from '@holdfast/replica';
import { checksum, type DataDirectory, defaultCompression, Keyring, NodeDisk, readKeyFile } from '@holdfast/storage';
import { defaults, type NodeConfig } from '../config.ts';
import { machineMemoryBytes } from '../status/process-gauges.ts';

type StorageConfig = Omit<NodeConfig, 'join'>;

export async function keyringOf({ encryptionKeyFile, log }: StorageConfig): Promise<Keyring | undefined> {
  if (encryptionKeyFile === undefined) return undefined;
  return new Keyring(await readKeyFile(encryptionKeyFile, (warning) => log('warn', warning)));
}

export function storagePorts(
  config: StorageConfig,
  directory: DataDirectory,
  keyring: Keyring | undefined,
): StorageBootPorts {
  return {
    disk: new NodeDisk(),
    directory,
    randomBytes: (count) => new Uint8Array(randomBytes(count)),
    hashBytes: checksum,
    yieldTurn: () => new Promise((resolve) => setImmediate(resolve)),
    compression: {
      codec: config.compression ?? defaultCompression.codec,
      thresholdBytes: config.compressionThresholdBytes ?? defaultCompression.thresholdBytes,
    },
    keyring,
    sessionMemoryBytes: config.sessionMemoryBytes ?? Math.min(defaults.sessionMemoryBytes, machineMemoryBytes() / 3),
    logKeepBytes: config.logKeepBytes ?? defaults.logKeepBytes,
    signal: config.signal,
    report: config.log,
  };
}
