/**
 * The machines that a script in e2e/lab has made for the container tests. The tests cut their power and delete their volumes,
 * so they reach Docker and Kubernetes only through the lab's directory, and never through the user's settings.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { type CommandResult, runProgram } from '../program.ts';

/** The Docker daemon and every Kubernetes host have this label, with the lab's ID as its value. */
export const LAB_LABEL = 'holdfast-test';

class NotALab extends Error {}

function refuse(cause: string): never {
  throw new NotALab(cause);
}

/** For `catch`. */
export function exitIfRefused(error: unknown): never {
  if (!(error instanceof NotALab)) throw error;
  console.error(`error: ${error.message}
  hint: this test deletes volumes and cuts power, so it runs only in a lab that a script in e2e/lab has started; see docs/internals/container-tests.md`);
  process.exit(2);
}

/** The standard output of a command that must have succeeded. */
export function outputOf(command: string, { code, stdout, stderr }: CommandResult): string {
  assert.equal(code, 0, `${command}\n${stdout}${stderr}`);
  return stdout;
}

export class Lab {
  /** Every machine sees it as /lab. */
  readonly directory: string;
  readonly id: string;

  private constructor(directory: string) {
    this.directory = directory;
    this.id = readFileSync(join(directory, 'id'), 'utf8').trim();
  }

  /** @throws {NotALab} unless that is a running lab. */
  static async open(directory: string): Promise<Lab> {
    if (!['id', 'control'].every((file) => existsSync(join(directory, file))))
      refuse(`${directory} is not a lab, or only root may use it`);
    const lab = new Lab(resolve(directory));
    const { code, stdout, stderr } = await lab.attempt('docker', `docker info --format '{{json .Labels}}'`);
    if (code !== 0) refuse(`the lab's Docker daemon does not answer (${stderr.trim()})`);
    if (!stdout.includes(`"${LAB_LABEL}=${lab.id}"`)) refuse('the Docker daemon was not made for this lab');
    return lab;
  }

  /** @throws {NotALab} */
  requireOwnHosts(hosts: readonly ObjectMeta[]): void {
    if (hosts.length === 0 || hosts.some(({ labels }) => labels?.[LAB_LABEL] !== this.id))
      refuse('the Kubernetes cluster was not made for this lab');
  }

  /** Runs a shell script on the machine `docker`, or on a Kubernetes host. */
  attempt(machine: string, script: string): Promise<CommandResult> {
    return this.#control('on', machine, 'sh', '-ec', script);
  }

  async run(machine: string, script: string): Promise<string> {
    return outputOf(script, await this.attempt(machine, script));
  }

  /** Ends all processes of a host at once. It starts again when the result is disposed of. */
  async powerOff(host: string): Promise<AsyncDisposable> {
    const send = async (verb: string) => void outputOf(verb, await this.#control(verb, host));
    await send('power-off');
    return { [Symbol.asyncDispose]: () => send('power-on') };
  }

  /**
   * Returns only in the network of that machine. Elsewhere it prepares, runs this program again there, and exits with its code.
   * @param prepare what needs this machine's network, such as downloads
   */
  async enter(machine: 'docker' | 'kubernetes', nameServer: string, prepare: () => Promise<void>): Promise<void> {
    const { code, stdout } = await this.#control('pid', machine);
    if (code !== 0) exitIfRefused(new NotALab(`the lab has not started ${machine}`));
    const network = `/proc/${stdout.trim()}/ns/net`;
    if (readlinkSync(network) === readlinkSync('/proc/self/ns/net')) return;
    await prepare();
    const resolver = join(this.directory, `${machine}.resolv.conf`);
    writeFileSync(resolver, `nameserver ${nameServer}\n`);
    const withResolver = ['unshare', '--mount', 'sh', '-ec', 'mount --bind "$0" /etc/resolv.conf; exec "$@"', resolver];
    const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    process.exit(
      spawnSync('nsenter', [`--net=${network}`, ...withResolver, ...program], { stdio: 'inherit' }).status ?? 1,
    );
  }

  #control(...words: readonly string[]): Promise<CommandResult> {
    const env = { PATH: process.env.PATH };
    return runProgram([join(this.directory, 'control'), this.directory, ...words], { env });
  }
}
