/** Runs a process as container engines do: its own files, read-only, as process 1 of its own, without any privilege. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { type CommandResult, Program, runProgram } from '../program.ts';
import type { Image, ImageSettings } from './image.ts';
import type { PodNetwork } from './pod-network.ts';

export interface ContainerSettings {
  readonly image: Image;
  readonly network: Pick<PodNetwork, 'hostsFile' | 'namespaceOf'>;
  readonly host: string;
  readonly env: Readonly<Record<string, string>>;
  /** Directories and files of this machine, by where they are seen. Only what is at a volume of the image may be written. */
  readonly mounts: Readonly<Record<string, string>>;
  /** These override the image's defaults. */
  readonly overrides?: Partial<Pick<ImageSettings, 'command' | 'user' | 'volumes'>>;
}

/** `$1` is the root of the image, `$2` the user, and mounts follow up to `--`: what, where, and `ro` or `rw`. Then comes the command. */
const ENTER = `
set -e
root=$1 user=$2
shift 2
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
while [ "$1" != -- ]; do
  if [ -d "$1" ]; then mkdir -p "$root$2"; else mkdir -p "$(dirname "$root$2")"; touch "$root$2"; fi
  mount --bind "$1" "$root$2"
  [ "$3" = rw ] || mount -o remount,bind,ro "$root$2"
  shift 3
done
shift
mount -o remount,bind,ro "$root"
cd "$root"
exec chroot --userspec="$user" --groups= "$root" "$@"
`;

export class Container {
  readonly #settings: ContainerSettings;
  readonly #effective: ImageSettings;
  #process: Program | undefined;
  /** Of its process 1, as this machine counts. */
  #pid = 0;

  constructor(settings: ContainerSettings) {
    this.#settings = settings;
    this.#effective = { ...settings.image.settings, ...settings.overrides };
  }

  /** What it has printed since it was started last. */
  get output(): string {
    return this.#process?.output ?? '';
  }

  /** Resolves when its node says that it is ready. */
  async served(): Promise<void> {
    if (this.#process === undefined) throw new Error('the container was not started');
    await this.#process.printed(/^ready /m, 240_000);
  }

  async start(): Promise<void> {
    const { image, network, host, mounts } = this.#settings;
    const { command, user, volumes } = this.#effective;
    const all = { ...mounts, '/etc/hosts': network.hostsFile };
    const words = Object.entries(all).flatMap(([at, path]) => [path, at, volumes.includes(at) ? 'rw' : 'ro']);
    const own = ['unshare', '--mount', '--pid', '--fork', '--kill-child', '--propagation', 'private'];
    const enter = ['/bin/sh', '-c', ENTER, 'enter', image.root, user, ...words, '--'];
    const inNamespace = ['ip', 'netns', 'exec', network.namespaceOf(host)];
    const child = new Program([...inNamespace, ...own, ...enter, ...command], { env: this.#env });
    this.#process = child;
    this.#pid = 0;
    while (this.#pid === 0 && !child.hasEnded) {
      const children = await readFile(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').catch(() => '');
      this.#pid = Number(children.trim());
      await sleep(5);
    }
  }

  /** Sends a signal to its process 1, and resolves as `ended`. */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    const child = this.#process;
    if (child !== undefined && !child.hasEnded) {
      // Until its process 1 is known, what starts it is ended, and that with it.
      if (this.#pid > 0) process.kill(this.#pid, signal);
      else await child.kill();
    }
    return this.ended();
  }

  /** Resolves to its exit code when it has ended; null when a signal has ended it. */
  async ended(): Promise<number | null> {
    await this.#process?.ended();
    return this.#process?.child.exitCode ?? null;
  }

  /** Runs a command in it, as its user and with its variables. */
  execute(words: readonly string[]): Promise<CommandResult> {
    return runProgram([...this.#enter, ...words], { env: this.#env });
  }

  /** As `execute`, for a caller that needs the streams. */
  spawn(words: readonly string[]): ChildProcessWithoutNullStreams {
    const [program = '', ...args] = [...this.#enter, ...words];
    return spawn(program, args, { env: this.#env });
  }

  get #enter(): string[] {
    const [uid = '', gid = ''] = this.#effective.user.split(':');
    const namespaces = ['--target', `${this.#pid}`, '--mount', '--net', '--pid', '--root', '--wdns=/'];
    return ['nsenter', ...namespaces, `--setuid=${uid}`, `--setgid=${gid}`];
  }

  get #env(): Record<string, string> {
    return {
      PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      ...this.#settings.image.settings.env,
      ...this.#settings.env,
    };
  }
}
