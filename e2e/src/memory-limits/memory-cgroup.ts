import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A memory cgroup below that of this process, so that outer limits still apply. */
export class MemoryCgroup {
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
    process.once('exit', () => this.remove());
  }

  /** Undefined without the permission or the memory controller. */
  static create(name: string, limitBytes: number): MemoryCgroup | undefined {
    let path: string | undefined;
    try {
      const own = readFileSync('/proc/self/cgroup', 'utf8');
      const version1 = /^\d+:memory:(.*)$/m.exec(own)?.[1];
      const parent = version1 === undefined ? (/^0::(.*)$/m.exec(own)?.[1] ?? '') : join('memory', version1);
      const wanted = join('/sys/fs/cgroup', parent, `holdfast-${process.pid}-${name}`);
      mkdirSync(wanted);
      path = wanted;
      const [limit, swap, swapLimit] =
        version1 === undefined
          ? (['memory.max', 'memory.swap.max', 0] as const)
          : (['memory.limit_in_bytes', 'memory.memsw.limit_in_bytes', limitBytes] as const);
      writeFileSync(join(path, limit), String(limitBytes), { flag: 'r+' });
      if (existsSync(join(path, swap))) writeFileSync(join(path, swap), String(swapLimit));
      return new MemoryCgroup(path);
    } catch {
      if (path !== undefined) rmdirSync(path);
      return undefined;
    }
  }

  /** A command prefix that runs a program in this cgroup. */
  get through(): string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#path, 'cgroup.procs')];
  }

  /** Does nothing while it has processes. */
  remove(): void {
    if (!existsSync(this.#path) || readFileSync(join(this.#path, 'cgroup.procs'), 'utf8') !== '') return;
    rmdirSync(this.#path);
  }
}
