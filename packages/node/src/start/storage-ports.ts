/** Builds the dependencies and settings needed to open a node's storage, for a running node and for offline commands. */
import type { StorageBootPorts } from '@holdfast/replica';
import { checksum, type DataDirectory, defaultCompression, Keyring, readKeyFile } from '@holdfast/storage';
import { defaults, type NodeConfig } from '../config.ts';
import type { Platform } from '../platform.ts';
import { compressesOffThread, sessionCacheBytes } from './resources.ts';

type StorageConfig = Omit<NodeConfig, 'join'>;

export async function keyringOf({ encryptionKeyFile, log }: StorageConfig): Promise<Keyring | undefined> {
  if (encryptionKeyFile === undefined) return undefined;
  return new Keyring(await readKeyFile(encryptionKeyFile, (warning) => log('warn', warning)));
}

export function storagePorts(
  platform: Platform,
  config: StorageConfig,
  directory: DataDirectory,
  keyring: Keyring | undefined,
): StorageBootPorts {
  const { disk, randomBytes, yieldTurn, instruments } = platform;
  return {
    disk,
    directory,
    randomBytes,
    hashBytes: checksum,
    yieldTurn,
    compression: {
      codec: config.compression ?? defaultCompression.codec,
      thresholdBytes: config.compressionThresholdBytes ?? defaultCompression.thresholdBytes,
      offThread: compressesOffThread(platform, config),
    },
    keyring,
    sessionMemoryBytes: sessionCacheBytes(platform, config),
    logKeepBytes: config.logKeepBytes ?? defaults.logKeepBytes,
    signal: config.signal,
    report: config.log,
    ...instruments?.storage,
  };
}
