import type { Disk, DiskFile, DiskSpace, OpenOptions } from './disk.ts';
import { beginSync, type Inode, newInode, read, tear, tornCopy, truncate, write } from './memory-inode.ts';

export type DiskOperation =
  | 'open'
  | 'list'
  | 'makeDirectory'
  | 'rename'
  | 'remove'
  | 'syncDirectory'
  | 'space'
  | 'write'
  | 'read'
  | 'sync'
  | 'allocate'
  | 'truncate'
  | 'size'
  | 'close';

export interface MemoryDiskOptions {
  /** Called before every operation. A returned errno (`EIO`, `ENOSPC`) makes it fail instead of running. */
  readonly fault?: (operation: DiskOperation, path: string) => string | undefined;
  /** Simulates latency: each asynchronous operation waits for the returned promise. Default: no delay. */
  readonly delay?: (operation: DiskOperation, path: string) => Promise<void> | undefined;
  /** Called before a file grows by `sizeBytes`. True causes `ENOSPC`. Space that is already allocated stays writable. */
  readonly isFull?: (sizeBytes: number) => boolean;
  /** Default: practically unlimited, or 0 while the disk is full. */
  readonly freeBytes?: () => number;
  /** The size of the volume's files. Default: unknown. */
  readonly usedBytes?: () => number;
}

/** Everything on a disk at one moment. */
export interface DiskCopy {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly directories: ReadonlySet<string>;
}

interface DirectoryChange {
  readonly directory: string;
  readonly revert: () => void;
}

/**
 * A deterministic in-memory disk that simulates power cuts. In a cut, each unsynced sector of a file may be lost
 * independently, and each directory may lose its newest unsynced changes, as on a journaling file system. Creating or
 * removing an empty directory is durable at once.
 */
export class MemoryDisk implements Disk {
  #files = new Map<string, Inode>();
  #directories = new Set<string>();
  #changes: DirectoryChange[] = [];
  readonly #options: MemoryDiskOptions;
  /** Incremented at every simulated crash, which invalidates all handles opened before it. */
  #incarnation = 0;

  constructor(options: MemoryDiskOptions = {}) {
    this.#options = options;
  }

  /**
   * Simulates a power cut. `random` (0 <= r < 1) decides which unsynced sectors survive. Existing handles become
   * invalid: their writes fail, and their in-flight operations never complete.
   */
  crash(random: () => number): void {
    this.#incarnation += 1;
    this.#revertChanges((_directory, count) => Math.floor(random() * (count + 1)));
    this.#changes = [];
    for (const inode of this.#files.values()) tear(inode, random);
  }

  /**
   * Returns a state that a power cut could leave now, without changing the disk.
   * @param survives whether a directory keeps (true) or loses (false) all unsynced data. If it returns undefined,
   *   `random` decides.
   */
  copyAfterCrash(random: () => number, survives: (directory: string) => boolean | undefined): DiskCopy {
    const [files, directories] = [this.#files, this.#directories];
    this.#files = new Map(files);
    this.#directories = new Set(directories);
    this.#revertChanges((directory, count) => {
      const isKept = survives(directory);
      if (isKept === undefined) return Math.floor(random() * (count + 1));
      return isKept ? 0 : count;
    });
    for (const [path, inode] of this.#files) {
      const isKept = survives(parentOf(path));
      if (isKept !== true) this.#files.set(path, tornCopy(inode, isKept === undefined ? random : () => 0));
    }
    const copy = this.copy();
    this.#files = files;
    this.#directories = directories;
    return copy;
  }

  /** Simulates a process kill. Unsynced writes stay readable, but a later power cut may still lose them. */
  kill(): void {
    this.#incarnation += 1;
  }

  /** Copies the current contents, for `restore`. */
  copy(): DiskCopy {
    const files = new Map<string, Uint8Array>();
    for (const path of this.#files.keys()) files.set(path, this.contents(path));
    return { files, directories: new Set(this.#directories) };
  }

  /** Durably replaces all contents with a copy. Existing handles become invalid. */
  restore({ files, directories }: DiskCopy): void {
    this.#incarnation += 1;
    this.#changes = [];
    this.#files.clear();
    this.#directories.clear();
    for (const directory of directories) this.#directories.add(directory);
    for (const [path, bytes] of files)
      this.#files.set(path, { ...newInode(), bytes: bytes.slice(), size: bytes.length });
  }

  paths(): string[] {
    return [...this.#files.keys()];
  }

  /** Simulates bit rot by silently and durably changing a stored byte. */
  corrupt(path: string, position: number, mask = 0xff): void {
    const inode = this.#inode(path);
    if (position >= inode.size) throw new RangeError(`${path} has ${inode.size} bytes`);
    inode.bytes[position] = (inode.bytes[position] ?? 0) ^ mask;
  }

  /** The bytes of a file as a reader would see them now. */
  contents(path: string): Uint8Array {
    const inode = this.#inode(path);
    return inode.bytes.slice(0, inode.size);
  }

  /** The disk as one process sees it. After the next crash, its operations have no effect and never complete. */
  mount(): Disk {
    const incarnation = this.#incarnation;
    return {
      open: (path, options) => this.#run(incarnation, 'open', path, () => this.#open(incarnation, path, options)),
      list: (directory) => this.#run(incarnation, 'list', directory, () => this.#list(directory)),
      makeDirectory: (directory) =>
        this.#run(incarnation, 'makeDirectory', directory, () => void this.#directories.add(directory)),
      rename: (from, to) => this.#run(incarnation, 'rename', from, () => this.#rename(from, to)),
      remove: (path) => this.#run(incarnation, 'remove', path, () => this.#remove(path)),
      space: (directory) => this.#run(incarnation, 'space', directory, () => this.#space()),
      syncDirectory: (directory) => {
        // A sync covers only the changes made before the call.
        const covered = new Set(this.#changes);
        const isLeft = (change: DirectoryChange) => !covered.has(change) || change.directory !== directory;
        return this.#run(incarnation, 'syncDirectory', directory, () => {
          this.#changes = this.#changes.filter(isLeft);
        });
      },
    };
  }

  open(path: string, options: OpenOptions): Promise<DiskFile> {
    return this.mount().open(path, options);
  }
  list(directory: string): Promise<string[]> {
    return this.mount().list(directory);
  }
  makeDirectory(directory: string): Promise<void> {
    return this.mount().makeDirectory(directory);
  }
  rename(from: string, to: string): Promise<void> {
    return this.mount().rename(from, to);
  }
  remove(path: string): Promise<void> {
    return this.mount().remove(path);
  }
  space(directory: string): Promise<DiskSpace> {
    return this.mount().space(directory);
  }
  syncDirectory(directory: string): Promise<void> {
    return this.mount().syncDirectory(directory);
  }

  /** Undoes each directory's newest unsynced changes, as a journaling file system may. `lostOf` chooses how many. */
  #revertChanges(lostOf: (directory: string, count: number) => number): void {
    const lost = new Map<string, number>();
    for (const { directory } of this.#changes) lost.set(directory, (lost.get(directory) ?? 0) + 1);
    for (const [directory, count] of lost) lost.set(directory, lostOf(directory, count));
    for (const change of [...this.#changes].reverse()) {
      const left = lost.get(change.directory) ?? 0;
      if (left > 0) change.revert();
      lost.set(change.directory, left - 1);
    }
  }

  #open(incarnation: number, path: string, options: OpenOptions): DiskFile {
    let inode = this.#files.get(path);
    if (inode === undefined) {
      if (options.readOnly || !options.create) throw errno('ENOENT', path);
      inode = newInode();
      this.#setEntry(path, inode);
    }
    return this.#handle(incarnation, path, inode, options.readOnly === true);
  }

  #list(directory: string): string[] {
    const names = new Set<string>();
    const prefix = `${directory}/`;
    for (const path of [...this.#files.keys(), ...this.#directories]) {
      if (path.startsWith(prefix)) names.add(path.slice(prefix.length).split('/')[0] ?? '');
    }
    return [...names];
  }

  #rename(from: string, to: string): void {
    if (!this.#files.has(from) && this.#isDirectory(from)) {
      this.#renameDirectory(from, to);
      return;
    }
    const inode = this.#inode(from);
    const replaced = this.#files.get(to);
    this.#files.delete(from);
    this.#files.set(to, inode);
    this.#changes.push({
      directory: parentOf(to),
      revert: () => {
        this.#files.set(from, inode);
        if (replaced === undefined) this.#files.delete(to);
        else this.#files.set(to, replaced);
      },
    });
  }

  #isDirectory(path: string): boolean {
    return [...this.#directories, ...this.#files.keys()].some((name) => name === path || name.startsWith(`${path}/`));
  }

  #renameDirectory(from: string, to: string): void {
    if (this.#list(to).length > 0) throw errno('ENOTEMPTY', to);
    const move = (before: string, after: string) => {
      for (const [name, inode] of [...this.#files]) {
        if (!name.startsWith(`${before}/`)) continue;
        this.#files.delete(name);
        this.#files.set(after + name.slice(before.length), inode);
      }
      for (const name of [...this.#directories]) {
        if (name !== before && !name.startsWith(`${before}/`)) continue;
        this.#directories.delete(name);
        this.#directories.add(after + name.slice(before.length));
      }
    };
    move(from, to);
    this.#changes.push({ directory: parentOf(to), revert: () => move(to, from) });
  }

  #remove(path: string): void {
    for (const name of [...this.#files.keys()]) {
      if (name === path || name.startsWith(`${path}/`)) this.#setEntry(name, undefined);
    }
    for (const name of [...this.#directories]) {
      if (name === path || name.startsWith(`${path}/`)) this.#directories.delete(name);
    }
  }

  #setEntry(path: string, inode: Inode | undefined): void {
    const before = this.#files.get(path);
    const put = (value: Inode | undefined) => {
      if (value === undefined) this.#files.delete(path);
      else this.#files.set(path, value);
    };
    put(inode);
    this.#changes.push({ directory: parentOf(path), revert: () => put(before) });
  }

  #inode(path: string): Inode {
    const inode = this.#files.get(path);
    if (inode === undefined) throw errno('ENOENT', path);
    return inode;
  }

  #fault(operation: DiskOperation, path: string): void {
    const code = this.#options.fault?.(operation, path);
    if (code !== undefined) throw errno(code, path);
  }

  #requireSpace(path: string, sizeBytes: number): void {
    if (this.#options.isFull?.(sizeBytes) === true) throw errno('ENOSPC', path);
  }

  #space(): DiskSpace {
    const { usedBytes } = this.#options;
    return { freeBytes: this.#freeBytes(), ...(usedBytes && { usedBytes: usedBytes() }) };
  }

  #freeBytes(): number {
    const { freeBytes, isFull } = this.#options;
    if (freeBytes !== undefined) return freeBytes();
    return isFull?.(1) === true ? 0 : Number.MAX_SAFE_INTEGER;
  }

  /** Runs an asynchronous operation. If its process has crashed, the operation never completes. */
  async #run<T>(incarnation: number, operation: DiskOperation, path: string, effect: () => T): Promise<T> {
    if (incarnation !== this.#incarnation) return never();
    this.#fault(operation, path);
    await this.#options.delay?.(operation, path);
    // The process may have crashed during the delay, so check again immediately before applying the effect.
    return incarnation === this.#incarnation ? effect() : never();
  }

  #handle(incarnation: number, path: string, inode: Inode, isReadOnly: boolean): DiskFile {
    const run = <T>(operation: DiskOperation, effect: () => T) => this.#run(incarnation, operation, path, effect);
    const runSync = (operation: DiskOperation) => {
      if (incarnation !== this.#incarnation) throw errno('EBADF', path);
      this.#fault(operation, path);
    };
    return {
      writeSync: (parts, position) => {
        if (isReadOnly) throw errno('EBADF', path);
        runSync('write');
        const sizeBytes = parts.reduce((sum, part) => sum + part.length, 0);
        if (position + sizeBytes > inode.size) this.#requireSpace(path, position + sizeBytes - inode.size);
        let at = position;
        for (const part of parts) {
          write(inode, part, at);
          at += part.length;
        }
      },
      readSync: (target, position) => {
        runSync('read');
        return read(inode, target, position);
      },
      read: (target, position) => run('read', () => read(inode, target, position)),
      sync: async () => {
        const sync = beginSync(inode);
        try {
          await run('sync', sync.succeed);
        } catch (error) {
          sync.fail();
          throw error;
        }
      },
      allocate: (sizeBytes) =>
        run('allocate', () => {
          this.#requireSpace(path, sizeBytes - inode.size);
          inode.bytes = new Uint8Array(sizeBytes);
          inode.size = sizeBytes;
          inode.undo = new Map();
          inode.undoSize = undefined;
        }),
      truncate: (sizeBytes) => run('truncate', () => truncate(inode, sizeBytes)),
      sizeBytes: () => run('size', () => inode.size),
      close: () => run('close', () => {}),
    };
  }
}

function never<T>(): Promise<T> {
  return new Promise(() => {});
}

function errno(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}
