/** A Debian root that the hosts n1, n2 and n3 share. Each has its own network, and this process is on that of n1. */
import assert from 'node:assert/strict';
import type { SpawnOptionsWithoutStdio } from 'node:child_process';
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Program, runProgram } from '../program.ts';

export const hosts = ['n1', 'n2', 'n3'] as const;
/** As systemd sets it. */
const PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin';
const units = '/usr/lib/systemd/system';

/** @returns the output of a program that must succeed */
export async function run(words: readonly string[], options: SpawnOptionsWithoutStdio = {}): Promise<string> {
  const { code, stdout, stderr } = await runProgram(words, options);
  assert.equal(code, 0, `${words.join(' ')}:\n${stdout}${stderr}`);
  return stdout.trim();
}

/** Runs the words that follow in the network of a host, and with its name. */
function onHost(host: string, hostName = host): string[] {
  return ['nsenter', `--net=/run/netns/${host}`, 'unshare', '--uts', 'sh', '-ec', 'hostname "$0"; exec "$@"', hostName];
}

export class DebianRoot {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  /** This process must have a network namespace and a mount namespace of its own. */
  static async enter(path: string): Promise<DebianRoot> {
    const script = `mount -t tmpfs tmpfs /run
      mount -t proc proc "$0/proc"
      ip link set lo up
      ip link add hosts up type bridge
      ip address add 10.0.0.1/24 dev hosts
      ip netns attach n1 $$
      for i in 2 3; do
        ip netns add n$i
        ip link add n$i up master hosts type veth peer name eth0 netns n$i
        ip -n n$i address add 10.0.0.$i/24 dev eth0
        ip -n n$i link set eth0 up
        ip -n n$i link set lo up
      done`;
    await run(['sh', '-ec', script, path]);
    await appendFile(join(path, 'etc/hosts'), hosts.map((host, index) => `10.0.0.${index + 1} ${host}\n`).join(''));
    return new DebianRoot(path);
  }

  read(file: string): Promise<string> {
    return readFile(join(this.path, file), 'utf8');
  }

  /** A command from the installed manual. */
  async documented(page: string, command: RegExp): Promise<string> {
    const text = await this.read(`/usr/share/doc/holdfast/docs/operating/${page}`);
    return command.exec(text)?.[0] ?? assert.fail(`${page} has no ${command}`);
  }

  shell(script: string, user = 'root', host = 'n1'): Promise<string> {
    return run([...onHost(host), ...this.#as(user), 'env', '-i', PATH, 'sh', '-ec', script]);
  }

  start(words: readonly string[], user: string): Program {
    return new Program([...this.#as(user), 'env', '-i', PATH, ...words]);
  }

  /** Runs the command of the installed unit, with its user and settings. Each host has its own state directory. */
  async startNode(host: string, hostName = host): Promise<Program> {
    const directory = `/var/lib/holdfast/${host}`;
    const { user, words } = await this.#service('holdfast.service', hostName, directory);
    await this.shell(`install -d -m 0700 -o ${user} ${directory}`);
    return new Program([...onHost(host, hostName), ...this.#as(user), 'env', '-i', PATH, ...words]);
  }

  /** Listens as the socket unit does, on n1. The first connection starts the proxy. */
  async startProxy(): Promise<Program> {
    const [, address = ''] = /^ListenStream=(.*)/m.exec(await this.read(`${units}/holdfast-proxy.socket`)) ?? [];
    const { user, words } = await this.#service('holdfast-proxy.service', 'n1', '');
    return new Program(['systemd-socket-activate', '--listen', address, ...this.#as(user), 'env', PATH, ...words]);
  }

  async #service(name: string, host: string, stateDirectory: string): Promise<{ user: string; words: string[] }> {
    const unit = (await this.read(`${units}/${name}`))
      .replaceAll('\\\n', '')
      .replaceAll('%H', host)
      .replaceAll(/\$\{STATE_DIRECTORY\}/g, stateDirectory);
    const setting = (key: string): string[] => new RegExp(`^${key}=(.*)`, 'm').exec(unit)?.[1]?.split(/\s+/) ?? [];
    const variables = (await this.read(setting('EnvironmentFile').join())).match(/^\w.*/gm) ?? [];
    // `nobody` stands in for a dynamic user.
    const [user = 'nobody'] = setting('User');
    return { user, words: [...setting('Environment'), ...variables, ...setting('ExecStart')] };
  }

  #as(user: string): string[] {
    return ['chroot', `--userspec=${user}`, this.path];
  }
}
