import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { until } from '../../../test-kit/src/waiting.ts';
import { command, holdfast } from '../cluster-process.ts';
import { NodeClocks } from '../node-clocks.ts';
import { Deployment } from './deployment.ts';
import type { Host } from './hosts.ts';
import { readFromClone, replaced } from './recipes.ts';

export const hourMs = 3_600_000;
export const nodeMemoryMiB = 512;

/** Nodes with the shipped environment file. They boot with their clocks two hours ahead, which are then corrected. */
export class HoldfastDeployment extends Deployment {
  readonly #tokenFile = join(this.directory, 'token');
  protected readonly nodes = this.hosts.map(({ address }) => `${address}:7400`);
  #clocks: NodeClocks | undefined;

  async open(): Promise<void> {
    await writeFile(this.#tokenFile, this.password, { mode: 0o600 });
    this.#clocks = await NodeClocks.create(this.directory);
    await this.#clocks.set(2 * hourMs);
    for (const host of this.hosts) this.start(host);
    await this.settle();
    await this.setClocks(0);
    this.replacements.TOKEN = await this.run('token', 'create', 'web', '--role', 'app');
    await this.startFront();
  }

  /** The command refuses until the other nodes can keep the quorum. */
  async drain({ name }: Host): Promise<void> {
    await until(`${name} is drained`, () => this.run('drain', name).catch(() => false));
  }

  /** Resolves when the cluster's time has followed. */
  async setClocks(errorMs: number): Promise<void> {
    await this.#clocks?.set(errorMs);
    for (const { address } of this.hosts) {
      const timeMs = async () => 1_000 * Number.parseInt(await this.call(`${address}:6379`, 'TIME'), 10);
      await until('the time follows', async () => Math.abs((await timeMs()) - Date.now() - errorMs) < 2_000);
    }
  }

  async leader(): Promise<string | null> {
    await using admin = this.#newAdmin();
    return (await admin.status()).leader;
  }

  async makeLeader({ name }: Host): Promise<void> {
    await using admin = this.#newAdmin();
    const to = (await admin.members()).find((member) => member.name === name)?.nodeId ?? assert.fail();
    await until(`${name} leads`, async () => {
      if ((await admin.status()).leader === name) return true;
      await admin.execute({ type: 'step-down', to }).catch(() => {});
      return false;
    });
  }

  /** Runs the `holdfast` command, and returns its output. */
  async run(...args: string[]): Promise<string> {
    const target = ['--node', this.nodes.join(','), '--token-file', this.#tokenFile];
    const { code, stdout, stderr } = await holdfast([...args, ...target]);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }

  protected async startFront(): Promise<void> {
    await this.startHaproxy(await this.run('token', 'create', 'haproxy', '--role', 'monitor'));
  }

  protected commandsOf({ name, address }: Host): string[][] {
    const settings = readFromClone('deploy/holdfast.env').replaceAll(
      /^#(?=HOLDFAST_REDIS(_SENTINEL|_PLAINTEXT)?=)/gm,
      '',
    );
    const variables = replaced(settings, this.replacements).match(/^\w.*/gm) ?? [];
    const node = ['--name', name, '--data', name, '--listen', '0.0.0.0:7400', '--advertise', `${address}:7400`];
    const start = [process.execPath, command, 'start', ...node, '--token-file', this.#tokenFile];
    return [
      ['env', this.#clocks?.variable ?? assert.fail(), ...variables, ...start, '--max-memory', `${nodeMemoryMiB}M`],
    ];
  }

  protected async isReady({ address }: Host): Promise<boolean> {
    return (await this.call(`${address}:6379`, 'INFO', 'health')).includes(':ready');
  }

  #newAdmin(): Client {
    return new Client({ nodes: this.nodes, token: this.password, timeoutMs: 30_000 });
  }
}
