/** deploy/compose.yaml on a lab's Docker daemon. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../../../test-kit/src/waiting.ts';
import { sourceOf } from '../containers/images.ts';
import { type Lab, outputOf } from '../containers/lab.ts';
import { block, replaced } from '../containers/page.ts';
import type { CommandResult } from '../program.ts';

const SOURCE = sourceOf('0.12.0');
export const nodes = ['n1', 'n2', 'n3'];

export class Project {
  readonly #lab: Lab;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Runs a script in the lab's copy of the clone. */
  attempt(script: string): Promise<CommandResult> {
    return this.#lab.attempt('docker', `cd /lab/${SOURCE}\n${script}`);
  }

  async run(script: string): Promise<string> {
    return outputOf(script, await this.attempt(script)).trim();
  }

  /** Uses the file that `addProxy` writes. */
  compose(words: string): Promise<string> {
    return this.run(`docker compose -f /lab/compose.yaml --project-directory deploy ${words}`);
  }

  /** Adds the page's proxy to a copy of the file, because a change of the sources would build the image again. */
  async addProxy(): Promise<void> {
    const { directory } = this.#lab;
    const shipped = await readFile(join(directory, SOURCE, 'deploy/compose.yaml'), 'utf8');
    const proxy = block('Add a proxy service').replaceAll(/^(?=.)/gm, '  ');
    await writeFile(join(directory, 'compose.yaml'), replaced(shipped, '\nservices:\n', `\nservices:\n${proxy}`));
  }

  inspect(service: string, template: string): Promise<string> {
    return this.run(`docker inspect --format '${template}' holdfast-${service}-1`);
  }

  leader(): Promise<string> {
    return until(
      'a node leads',
      async () => JSON.parse(await this.compose('exec n1 holdfast status --json')).leader ?? undefined,
    );
  }

  describe(): Promise<string> {
    return this.run(
      'docker ps --all; for id in $(docker ps -aq); do echo "--- $id"; docker logs --tail 15 $id 2>&1; done',
    );
  }

  /** Removes every container and volume of the daemon. */
  async clear(): Promise<void> {
    await this.run(
      'docker ps -aq | xargs -r docker rm --force; docker volume prune --all --force; docker network prune --force',
    );
  }
}
