import { RequestError } from '@holdfast/protocol';
import { COPY_MARKER_FILE, type Disk, readCopyMarker, writeCopyMarker } from '@holdfast/storage';

export interface CopyGuardPorts {
  readonly disk: Disk;
  readonly directory: string;
  /** Whether another process at this address proves that it holds this node's private key. False if that is unknown. */
  readonly hasSameKey: (address: string) => Promise<boolean>;
}

export class CopiedDirectoryError extends RequestError {
  constructor(directory: string, original: string) {
    super({
      code: 'NOT_AUTHORISED',
      problem: `${directory} is a copy: another node with the same peer.key was found running at ${original}`,
      hint:
        'to seed another cluster, start it with empty directories and restore a backup. To move this member, ' +
        `stop the original permanently, then delete ${directory}/${COPY_MARKER_FILE}`,
    });
  }
}

/**
 * Keeps a node that runs on a copied data directory from replacing the original member. A copy can be detected only
 * while the original runs: otherwise it looks as if the node had moved. So a detected copy writes a marker file, which
 * blocks later starts. Without it, a supervisor would keep restarting the copy, which would be admitted as soon as the
 * original was down.
 */
export class CopyGuard {
  readonly #ports: CopyGuardPorts;

  constructor(ports: CopyGuardPorts) {
    this.#ports = ports;
  }

  /** @throws {CopiedDirectoryError} if the original runs at one of the addresses, or an earlier check found it */
  async check(addresses: readonly string[]): Promise<void> {
    const { disk, directory, hasSameKey } = this.#ports;
    const recorded = await readCopyMarker(disk, directory);
    if (recorded !== undefined) throw new CopiedDirectoryError(directory, recorded);
    const results = await Promise.all(addresses.map(hasSameKey));
    const original = addresses.find((_, i) => results[i]);
    if (original === undefined) return;
    await writeCopyMarker(disk, directory, original);
    throw new CopiedDirectoryError(directory, original);
  }
}
