/** Checks the start options against the data directory. */
import { invalid } from '@holdfast/protocol';
import { engineModuleName, isBuiltIn, type NodeRecord, StorageError } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import type { NodeConfig } from '../config.ts';
import type { Platform } from '../platform.ts';

/** Refuses options that differ from settings fixed at the node's creation. */
export function refuseChanges({ backend, shards, dataDirectory }: NodeConfig, known: NodeRecord | undefined): void {
  if (known === undefined) return;
  if (backend !== undefined && backendName(backend) !== known.backend) {
    throw invalid(
      `${dataDirectory} uses backend ${known.backend}, not ${backend}`,
      'omit --backend, or start a new node with another data directory',
    );
  }
  if (shards !== undefined && shards !== known.shards) {
    throw invalid(
      `the cluster was created with ${known.shards} shards; the shard count cannot be changed to ${shards}`,
      'omit --shards',
    );
  }
}

/** The backend name to store. A module path is made absolute, so that it works from any working directory. */
export function backendName(backend: string): string {
  return isBuiltIn(backend) ? backend : engineModuleName(backend);
}

export function addressOf(advertise: string | undefined, host: Host): string {
  const address = advertise ?? host.address ?? '';
  if (/^(0\.0\.0\.0|\[::\]):/.test(address)) {
    throw invalid(
      `the node listens on ${address}, which is not an address that other nodes can connect to`,
      'specify a reachable address with --advertise HOST:PORT',
    );
  }
  return address;
}

/** @throws {StorageError} `DIRECTORY_UNUSABLE` for an invalid key, with the file name that the parser's error lacks */
export function checkedPeerId({ peerIdOf }: Platform, privateKey: Uint8Array, file: string): string {
  try {
    return peerIdOf(privateKey);
  } catch (error) {
    const problem = `not a valid private key (${privateKey.length} bytes)`;
    const hint = 'restore it from a copy, or move the directory aside and join again';
    throw new StorageError({ code: 'DIRECTORY_UNUSABLE', file, problem, hint }, { cause: error });
  }
}
