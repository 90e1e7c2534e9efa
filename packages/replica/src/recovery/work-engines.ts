import { rootKey } from '@holdfast/sessions';
import {
  copyReadableRecords,
  type Engine,
  type NodeRecord,
  openEngine,
  originalEnginePath,
  recoveryWorkPaths,
} from '@holdfast/storage';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';

/**
 * The temporary storage engines of `recover --salvage`, kept in the directory `recovery.replay`. They are encrypted if
 * the node's data is.
 */
export class WorkEngines {
  readonly #ports: StorageBootPorts;
  readonly #backend: string;
  readonly #root: string;
  /** Maps each open engine to its directory, if that is temporary and must be removed. */
  readonly #opened = new Map<Engine, string | undefined>();
  #count = 0;

  constructor(ports: StorageBootPorts, { backend }: NodeRecord) {
    this.#ports = ports;
    this.#backend = backend;
    this.#root = recoveryWorkPaths(ports.directory.path).replay;
  }

  /** Whether `openSource` returns a copy, which may be written. */
  get copiesSource(): boolean {
    return this.#backend === 'disk';
  }

  /** Opens the node's own engine, or a copy of its readable records. @throws {StorageError} */
  async openSource(): Promise<Engine> {
    const { disk, directory, openEngine: open = openEngine } = this.#ports;
    if (!this.copiesSource) {
      return this.#keep(await open({ ...this.#options(directory.engineDirectory), backend: this.#backend }), undefined);
    }
    const source = originalEnginePath(directory.engineDirectory);
    const path = await this.#newPath();
    if ((await disk.list(source)).length > 0) await copyReadableRecords(source, path, rootKey);
    return this.#keep(await openEngine({ ...this.#options(path), backend: 'disk' }), path);
  }

  async create(): Promise<Engine> {
    const isVolatile = this.#backend === 'memory';
    const path = isVolatile ? undefined : await this.#newPath();
    const engine = await openEngine({ ...this.#options(path ?? this.#root), backend: isVolatile ? 'memory' : 'disk' });
    return this.#keep(engine, path);
  }

  /** Closes all engines other than `except`, and deletes the temporary ones. */
  async release(except?: Engine): Promise<void> {
    const { disk } = this.#ports;
    for (const [engine, path] of this.#opened) {
      if (engine === except) continue;
      this.#opened.delete(engine);
      await engine.close();
      if (path !== undefined) await disk.remove(path);
    }
  }

  async close(): Promise<void> {
    await this.release();
    await this.#ports.disk.remove(this.#root);
  }

  #keep(engine: Engine, path: string | undefined): Engine {
    this.#opened.set(engine, path);
    return engine;
  }

  #options(directory: string) {
    const { compression, keyring } = this.#ports;
    return { directory, compression, sealing: keyring && { keyring } };
  }

  async #newPath(): Promise<string> {
    await this.#ports.disk.makeDirectory(this.#root);
    this.#count += 1;
    return `${this.#root}/${this.#count}`;
  }
}
