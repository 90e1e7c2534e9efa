/** Matches a Redis server to the named sources of earlier imports, and decides which sessions came from it. */
import { invalid } from '@holdfast/protocol';
import type { ServerState } from './redis/server.ts';
import { keyWithin } from './scope.ts';
import { type Checkpoint, type SourceIdentity, sourceNameOf } from './target/checkpoints.ts';
import { type Marker, sourceIdOf } from './target/marker.ts';

export class Ownership {
  readonly name: string;
  readonly sourceId: string;
  /**
   * Whether the server is known to hold an earlier import's data set, from a matching run ID or replication ID, or from
   * `confirm`.
   */
  isVerified: boolean;
  /** True if the operator gave no source name, and the server matches no earlier import. */
  isUnidentified: boolean;
  readonly #lastSeen: SourceIdentity | undefined;
  readonly #names: ReadonlyMap<string, string>;
  readonly #legacy: readonly Checkpoint[];
  readonly #owned: Set<string>;

  /**
   * Identifies the server by the given name, else by its IDs, else by its address. A new source is named by its address.
   * @param checkpoints newest first
   * @throws {RequestError} VALIDATION if several sources match
   */
  constructor(server: ServerState, checkpoints: readonly Checkpoint[], givenName: string | undefined) {
    const { address, ids } = server;
    const known = checkpoints.flatMap(({ source }) => source ?? []);
    const byId = known.filter((source) => source.ids.some((id) => ids.includes(id)));
    const matches = byId.length > 0 ? byId : known.filter((source) => source.address === address);
    const candidates = [...new Set(matches.map(({ name }) => name))];
    if (givenName === undefined && candidates.length > 1) {
      throw invalid(
        `${address} matches several imported sources: ${candidates.join(', ')}`,
        'choose one with --source',
      );
    }
    const name = givenName ?? candidates[0] ?? address;
    this.name = name;
    this.#lastSeen = known.find((source) => source.name === name);
    this.sourceId = sourceIdOf(name);
    this.isVerified = byId.some((source) => source.name === name);
    this.isUnidentified = givenName === undefined && this.#lastSeen === undefined;
    this.#names = new Map([...known, { name }].map((source) => [sourceIdOf(source.name), source.name]));
    this.#legacy = checkpoints.filter(({ source }) => source === undefined);
    this.#owned = new Set([name]);
  }

  /**
   * Refuses an outdated primary: it was replaced in a failover, and the last import already read from its successor.
   * @throws {RequestError} VALIDATION
   */
  refuseFormerPrimary({ address, replicationId }: ServerState): void {
    if (this.#lastSeen === undefined || this.#lastSeen.formerPrimaryId !== replicationId) return;
    throw invalid(
      `${address} is out of date: ${this.#lastSeen.address} replaced it in a failover`,
      `import from the current primary, or override with --source ${this.name}`,
    );
  }

  /** The name of the source that a session came from. */
  ownerOf(id: string, { sourceId }: Marker): string {
    if (sourceId !== undefined) return this.#names.get(sourceId) ?? 'unknown';
    // Imports before version 0.2 did not record their source in the session. Each replaced all imported keys in its
    // scope, so the session belongs to the newest import whose scope includes it.
    const checkpoint = this.#legacy.find(({ scope }) => keyWithin(scope, id) !== undefined);
    return checkpoint === undefined ? 'legacy' : sourceNameOf(checkpoint);
  }

  owns(id: string, marker: Marker): boolean {
    return this.includes(this.ownerOf(id, marker));
  }

  includes(owner: string): boolean {
    return this.#owned.has(owner);
  }

  /** Treats the sessions of an import from before version 0.2 as this source's own. */
  adopt(owner: string): void {
    this.#owned.add(owner);
  }

  /** Called once `SyncPlanner` has compared the server's keys with the imported sessions, and accepted the server. */
  confirm(): void {
    this.isVerified = true;
    this.isUnidentified = false;
  }
}
