/** Builds deploy/Dockerfile in a lab. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { previousCommit } from '../../../packages/sessions/test/previous-release.ts';
import { Program } from '../program.ts';
import { print } from '../stress-tests/output.ts';
import type { Lab } from './lab.ts';
import { clone } from './page.ts';

/** No registry can have this name. */
export const REPOSITORY = 'example.test/holdfast';

/** The copy of the sources from which that tag was built, relative to the lab. */
export function sourceOf(tag: string): string {
  return `source-${tag}`;
}

/** @param archive a command that writes the sources as a tar file */
async function build(lab: Lab, tag: string, archive: string, mayReuse: boolean): Promise<void> {
  const source = join(lab.directory, sourceOf(tag));
  const isBuilt = (await lab.attempt('docker', `docker image inspect ${REPOSITORY}:${tag}`)).code === 0;
  if (mayReuse && isBuilt && existsSync(source)) return;
  print(`building the image of ${tag}`);
  const script = `rm -rf "$0"; mkdir "$0"; ${archive} | tar -x -C "$0"`;
  await new Program(['bash', '--norc', '-eo', 'pipefail', '-c', script, source], { cwd: clone }).succeeded();
  await lab.run('docker', `cd /lab/${sourceOf(tag)}; docker build -f deploy/Dockerfile -t ${REPOSITORY}:${tag} .`);
}

/** Includes the changes that are not committed. */
export function buildClone(lab: Lab, mayReuse: boolean): Promise<void> {
  const archive = 'git ls-files -z --cached --others --exclude-standard | tar -c --ignore-failed-read --null -T -';
  return build(lab, '0.12.0', archive, mayReuse);
}

export function buildPreviousRelease(lab: Lab): Promise<void> {
  return build(lab, '0.11.0', `git archive ${previousCommit}`, true);
}
